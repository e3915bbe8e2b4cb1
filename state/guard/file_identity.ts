import { readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { c, errno, failure, OPEN } from "../../os/libc/mod.ts";
import { ignoreErrnoSync } from "../../os/mod.ts";

const FS_IOC_GETVERSION = 0x8008_7601;
/** Added to a generation number, so that it cannot be taken for a device number. */
const GENERATION_BASE = 2n ** 64n;

/**
 * Identifies a file by numbers that a copy of the file does not share (a block-level copy of the whole file system does). Compare
 * a stored identity with `hasIdentity`, never as text. It has one of three forms:
 *
 * - `INODE of BIRTH`, where the file system keeps birth times.
 * - `INODE in IDENTITY` on gocryptfs, with the identity of the encrypted folder.
 * - `INODE on NUMBER` elsewhere. The number is the generation of the file's directory if it has one, or else the device number.
 *   Releases up to 0.2.0 always stored the device number.
 */
export function fileIdentity(path: string): string {
  const { ino, dev, birthtimeMs } = statSync(path, { bigint: true });
  if (birthtimeMs > 0n) return `${ino} of ${birthtimeMs}`;
  const below = belowGocryptfs(dev);
  if (below !== undefined) return `${ino} in ${fileIdentity(below)}`;
  return `${ino} on ${generationBeside(path) ?? dev}`;
}

/** Whether the file is the one that had this identity. A reboot may have changed its device number since. */
export function hasIdentity(path: string, identity: string): boolean {
  const { ino, dev, birthtimeMs } = statSync(path, { bigint: true });
  const [, inode, form, rest] = /^(\d+) (of|in|on) (.+)$/.exec(identity) ?? [];
  if (inode !== String(ino)) return false;
  if (form === "of") return rest === String(birthtimeMs);
  if (form === "in") {
    const below = belowGocryptfs(dev);
    return below !== undefined && hasIdentity(below, rest);
  }
  if (Number(rest) >= GENERATION_BASE) return rest === String(generationBeside(path));
  // A birth time means that this is another file system, or that a newer kernel now reports it for the same one.
  return birthtimeMs <= 0n || rest === String(dev);
}

/**
 * The random number that ext4 and XFS give each new inode, for the file's directory. The file itself is not opened, since
 * closing it would release the locks that SQLite holds on it.
 */
function generationBeside(path: string): bigint | undefined {
  const directory = dirname(path);
  const fd = c.open(
    new TextEncoder().encode(`${directory}\0`),
    OPEN.RDONLY | OPEN.DIRECTORY | OPEN.CLOEXEC,
    0,
  );
  if (fd < 0) throw failure(errno(), `Open ${directory}`);
  const generation = new BigUint64Array(1);
  const isKnown = c.ioctl(fd, FS_IOC_GETVERSION, generation) === 0;
  c.close(fd);
  return isKnown ? GENERATION_BASE + generation[0] : undefined;
}

/**
 * gocryptfs shows no birth times and gets another device number at each mount, but passes on the inode numbers of its
 * encrypted files. Returns the path of their folder, or undefined for any other device.
 */
function belowGocryptfs(dev: bigint): string | undefined {
  // FUSE has the major number 0. The minor is split as in makedev(3).
  if (dev & 0xfff00n) return undefined;
  const minor = dev & 0xffn | dev >> 12n & ~0xffn;
  return ignoreErrnoSync(["ENOENT", "ENOTDIR", "EACCES"], () => {
    const line = new RegExp(`^\\d+ \\d+ 0:${minor} .* - fuse\\.gocryptfs (/\\S*) `, "m");
    const source = line.exec(readFileSync("/proc/self/mountinfo", "utf8"))?.[1]
      .replace(/\\(\d{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
    // A mount may hide its own source.
    return source && statSync(source, { bigint: true }).dev !== dev ? source : undefined;
  });
}

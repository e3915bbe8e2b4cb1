import { readFileSync, statSync } from "node:fs";

/**
 * Identifies a file by inode number and birth time, which a copy of the file does not share (a block-level
 * copy of the whole file system does). Device numbers may change at a reboot, so they are used only if the
 * birth time is unknown.
 */
export function fileIdentity(path: string): string {
  const { ino, dev, birthtimeMs } = statSync(path, { bigint: true });
  if (birthtimeMs > 0n) return `${ino} of ${birthtimeMs}`;
  const below = belowGocryptfs(dev);
  return below === undefined ? `${ino} on ${dev}` : `${ino} in ${below}`;
}

/**
 * gocryptfs shows no birth times and gets another device number at each mount, but passes on the inode numbers of its
 * encrypted files. Returns the identity of their folder, or undefined for any other device.
 */
function belowGocryptfs(dev: bigint): string | undefined {
  // FUSE has the major number 0. The minor is split as in makedev(3).
  if (dev & 0xfff00n) return undefined;
  const minor = dev & 0xffn | dev >> 12n & ~0xffn;
  try {
    const line = new RegExp(`^\\d+ \\d+ 0:${minor} .* - fuse\\.gocryptfs (/\\S*) `, "m");
    const source = line.exec(readFileSync("/proc/self/mountinfo", "utf8"))?.[1]
      .replace(/\\(\d{3})/g, (_, octal) => String.fromCharCode(parseInt(octal, 8)));
    // A mount may hide its own source.
    return source && statSync(source, { bigint: true }).dev !== dev ? fileIdentity(source) : undefined;
  } catch {
    return undefined;
  }
}

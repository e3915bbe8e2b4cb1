/** Tells whether a path is encrypted on its disk, as far as the kernel or the file system's type shows it. */
import { existsSync, readdirSync, readFileSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { hasEncryptedInode } from "../../os/libc/mod.ts";
import { ignoreErrnoSync, isWithin } from "../../os/mod.ts";
import { type Mounted, readMounts } from "../../servers/host/mounts/mount_table.ts";
import { localRealPath } from "./real_path.ts";

export type Encryption = "encrypted" | "plain" | "unknown";

const ENCRYPTING = /^(ecryptfs|fuse\.(gocryptfs|encfs|cryfs|securefs))$/;
const WITH_FSCRYPT = /^(ext4|f2fs|ubifs)$/;
/** These store files as they are. ZFS, bcachefs, overlays, shares and FUSE may encrypt without showing it here. */
const ON_BLOCKS = /^(ext[234]|xfs|btrfs|f2fs|jfs|vfat|exfat|ntfs3?)$/;
/** cryptsetup gives its devices such ids. Those of dm-verity and dm-integrity encrypt nothing. */
const CRYPT_ID = /^CRYPT-(?!VERITY|INTEGRITY|SUBDEV)/;
const UNSEEN = ["ENOENT", "ENOTDIR", "EACCES"] as const;

/** A path that does not exist yet has the encryption of the directory above it. No share or FUSE server is asked. */
export function encryptionOf(path: string, mounts = readMounts(), sys = "/sys"): Encryption {
  const real = localRealPath(path, false);
  const mount = mounts.findLast((one) => isWithin(real, one.path));
  if (mount === undefined) return "unknown";
  if (ENCRYPTING.test(mount.type) || WITH_FSCRYPT.test(mount.type) && hasFscrypt(real)) return "encrypted";
  const block = blockOf(mount, sys);
  const below = block === undefined ? "unknown" : encryptionOfBlock(block);
  return below === "encrypted" || ON_BLOCKS.test(mount.type) ? below : "unknown";
}

function hasFscrypt(path: string): boolean {
  return hasEncryptedInode(path) ?? (path !== "/" && hasFscrypt(dirname(path)));
}

/** Btrfs has a device number of its own, so only its source names the block device. */
function blockOf({ device, source }: Mounted, sys: string): string | undefined {
  const node = source.startsWith("/dev/") ? resolved(source) : undefined;
  return resolved(`${sys}/dev/block/${device}`) ?? (node && resolved(`${sys}/class/block/${basename(node)}`));
}

/** In sysfs, a partition is a directory in its disk, and a stacked device has links to those below it in `slaves`. */
function encryptionOfBlock(block: string): Encryption {
  if (existsSync(`${block}/partition`)) return encryptionOfBlock(dirname(block));
  const id = ignoreErrnoSync(UNSEEN, () => readFileSync(`${block}/dm/uuid`, "utf8"));
  if (id !== undefined && CRYPT_ID.test(id)) return "encrypted";
  const names = ignoreErrnoSync(UNSEEN, () => readdirSync(`${block}/slaves`)) ?? [];
  // The bytes of a loop or network device are in some other place.
  if (names.length === 0) return /^(loop|nbd|rbd|zd|zram|dm-)/.test(basename(block)) ? "unknown" : "plain";
  const [first, ...others] = names.map((name) => {
    const lower = resolved(`${block}/slaves/${name}`);
    return lower === undefined ? "unknown" : encryptionOfBlock(lower);
  });
  // VeraCrypt and dmsetup make devices that encrypt, and have no id which says so.
  const mayEncrypt = id !== undefined && !id.startsWith("LVM-");
  return others.some((one) => one !== first) || first === "plain" && mayEncrypt ? "unknown" : first;
}

function resolved(path: string): string | undefined {
  return ignoreErrnoSync(UNSEEN, () => realpathSync(path));
}

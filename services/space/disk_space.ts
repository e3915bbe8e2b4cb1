import { existsSync, realpathSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { spaceAtSync } from "../../os/libc/disk_space.ts";
import { isWithin } from "../../os/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { roomAt } from "../../state/disk/mod.ts";

const PLAIN = /^(ext[234]|xfs|tmpfs|vfat|exfat)$/;
/** Compression can be set for a single directory, or on the file system below, so the mount's options do not tell. */
const COMPRESSING = /^(btrfs|zfs|f2fs|bcachefs|ubifs|ntfs3|fuseblk|overlay|fuse\.gocryptfs)$/;

/** A file system of this machine. */
export interface DiskSpace {
  /** The same for all its mounts and subvolumes. */
  readonly device: string;
  readonly mount: string;
  /** `plain`: a byte takes a byte. `unknown`: even its free space may be made up, as on some network file systems. */
  readonly kind: "plain" | "compressing" | "unknown";
  readonly freeBytes: number;
}

/**
 * The disk on which a path is, or would be created. Volumes, synced folders and vaults leave a reserve, which does not
 * count as free. With `usesReserve` it does, for a command that writes files itself.
 */
export function diskAt(path: string, { usesReserve = false } = {}): DiskSpace {
  let existing = resolve(path);
  while (!existsSync(existing)) existing = dirname(existing);
  const real = realpathSync(existing);
  // In a chroot, the table may lack the root.
  const { device = "", path: mount = "/", type = "" } =
    readMounts().findLast((one) => isWithin(real, one.path)) ?? {};
  const { free, available } = roomAt(real);
  let freeBytes = usesReserve ? available : free;
  if (usesReserve && Deno.uid() === 0) {
    const { totalBytes, usedBytes } = spaceAtSync(real);
    freeBytes = Math.max(freeBytes, totalBytes - usedBytes);
  }
  return { device, mount, kind: kindOf(type), freeBytes };
}

function kindOf(type: string): DiskSpace["kind"] {
  if (PLAIN.test(type)) return "plain";
  return COMPRESSING.test(type) ? "compressing" : "unknown";
}

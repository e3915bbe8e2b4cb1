import { basename, dirname, join } from "node:path";
import { isWithin } from "../../../os/mod.ts";
import { type Mounted, readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { disksOf } from "./disks_of.ts";
import { serialOf } from "../../folders/sync/disk/serial_number.ts";

/** The top directory of these keeps the time at which the file system was made. */
const WITH_BIRTH_TIMES = /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|ntfs3|tmpfs)$/;

export interface FileSystem {
  readonly mount: string;
  /** Tells it from other file systems at this mount point, as far as that is possible. It outlasts a reboot. */
  readonly id: string;
}

/** The file system on which a path is, or would be created. */
export async function fileSystemAt(path: string): Promise<FileSystem> {
  const mounted = mountOf(await realPath(path));
  // In a chroot, the table may lack the root.
  if (mounted === undefined) return { mount: "/", id: "" };
  return { mount: mounted.path, id: `${mounted.type} ${await markOf(mounted)}` };
}

/** For a path without symlinks. It touches no disk. An automounter's empty mount point does not count. */
export function mountOf(path: string): Mounted | undefined {
  return readMounts().filter((one) => one.type !== "autofs" && isWithin(path, one.path))
    .sort((a, b) => a.path.length - b.path.length).at(-1);
}

/** Whether one dead disk would take both paths, which have no symlinks. Two partitions of a disk count as one. */
export function isSameDisk(path: string, other: string): boolean {
  const [own, others] = [path, other].map(mountOf).map((mounted) => new Set(mounted && disksOf(mounted)));
  return !own.isDisjointFrom(others);
}

/** The last names need not exist yet. */
export function realPath(path: string): Promise<string> {
  return Deno.realPath(path).catch(async () => join(await realPath(dirname(path)), basename(path)));
}

async function markOf({ path, type, source, device }: Mounted): Promise<string> {
  if (WITH_BIRTH_TIMES.test(type)) return String((await Deno.stat(path)).birthtime?.getTime() ?? "");
  // A server's address stays, but a device's name changes with the order of plugging in.
  if (!source.startsWith("/dev/")) return source;
  const [major, minor] = device.split(":").map(Number);
  return serialOf(major, minor) ?? "";
}

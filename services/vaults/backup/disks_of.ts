import { existsSync, readdirSync, realpathSync } from "node:fs";
import { basename, dirname } from "node:path";
import { ignoreErrnoSync } from "../../../os/mod.ts";
import type { Mounted } from "../../../servers/host/mounts/mount_table.ts";

/** Names the disks that hold a file system, also through partitions, LVM, LUKS and RAID. The names hold only while it is mounted. */
export function disksOf({ device, type, source }: Mounted, sys = "/sys"): string[] {
  if (type === "zfs") return [`pool ${source.split("/")[0]}`];
  // Btrfs has a device number of its own, so only its source names the block device.
  const node = source.startsWith("/dev/") ? resolved(source) : undefined;
  const block = resolved(`${sys}/dev/block/${device}`) ??
    (node && resolved(`${sys}/class/block/${basename(node)}`));
  return block ? disksBelow(block) : [device];
}

/** In sysfs, a partition is a directory in its disk, and a stacked device has links to those below it in `slaves`. */
function disksBelow(block: string): string[] {
  if (existsSync(`${block}/partition`)) return disksBelow(dirname(block));
  const names = ignoreErrnoSync(["ENOENT", "EACCES"], () => readdirSync(`${block}/slaves`)) ?? [];
  const lower = names.flatMap((name) => resolved(`${block}/slaves/${name}`) ?? []);
  return lower.length > 0 ? lower.flatMap(disksBelow) : [block];
}

function resolved(path: string): string | undefined {
  return ignoreErrnoSync(["ENOENT", "ENOTDIR", "EACCES"], () => realpathSync(path));
}

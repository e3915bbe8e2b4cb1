import { createHash } from "node:crypto";
import { ignoreErrno, isPresent, replaceFile } from "../../os/mod.ts";
import { dirname } from "node:path";
import { unmountedDisk } from "../../servers/host/mounts/mount_table.ts";

/** The folder of the home that has a mark for each served folder on which a disk was mounted. */
export const SERVED_DISKS = "served-disks";

/** Remembers whether a served folder is the top of a mounted disk. */
export async function noteServedDisk(home: string, folder: string): Promise<void> {
  const mark = markOf(home, folder);
  const isDisk = await isMountPoint(folder);
  if (isDisk === isPresent(mark)) return;
  await ignoreErrno(
    ["ENOSPC", "EDQUOT", "EROFS"],
    isDisk ? replaceFile(mark, `${folder}\n`) : Deno.remove(mark),
  );
}

/**
 * Refuses the empty folder that an unplugged disk leaves. If it were served, the files would seem deleted, and new ones would
 * vanish beneath the disk when it is back.
 */
export async function checkDiskIsMounted(home: string, folder: string): Promise<void> {
  if (!isPresent(markOf(home, folder)) || await isMountPoint(folder)) return;
  for await (const _ of Deno.readDir(folder)) return;
  throw unmountedDisk(folder);
}

async function isMountPoint(folder: string): Promise<boolean> {
  // Deno cannot reach a path that is not UTF-8, although the node serves it.
  const path = await ignoreErrno(["ENOENT", "EACCES"], Deno.realPath(folder));
  return path !== undefined && (await Deno.stat(path)).dev !== (await Deno.stat(dirname(path))).dev;
}

function markOf(home: string, folder: string): string {
  return `${home}/${SERVED_DISKS}/${createHash("sha256").update(folder).digest("hex").slice(0, 16)}`;
}

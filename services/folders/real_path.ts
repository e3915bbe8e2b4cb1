/** Resolves the symlinks in a folder's path. A network share that hangs must not block the main isolate meanwhile. */
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { linkedDirectory, otherShares, shareOf } from "./sync/disk/linked_directory.ts";

/** The lookups that a share has not answered yet. Each keeps a thread, so none is repeated. */
const lookups = new Map<string, Promise<string>>();

/** Resolves the part of the path that exists. A single name may itself be a symlink, which is not followed. */
export async function realPath(path: string, isSingle: boolean): Promise<string> {
  const local = localRealPath(path, isSingle);
  if (shareOf(readMounts(), local) === undefined) return local;
  if (isSingle) return await lookUpParent(path);
  return await lookUp(path);
}

/** Like `realPath`, but it leaves the part of the path that is on a network share as it is, unless that share has `trusted`. */
export function localRealPath(path: string, isSingle: boolean, trusted = "/"): string {
  const real = isSingle ? undefined : linkedDirectory("/", path, otherShares(readMounts(), trusted));
  const slash = path.lastIndexOf("/");
  return real ??
    (slash <= 0 ? path : localRealPath(path.slice(0, slash), false, trusted) + path.slice(slash));
}

/** The real path of a folder that is to be compared with the real path `other`. It asks no share but that of `other`. */
export function realPathBeside(folder: string, other: string): string {
  return localRealPath(folder, false, other);
}

export function isOnShare(path: string): boolean {
  return shareOf(readMounts(), localRealPath(path, false)) !== undefined;
}

function lookUp(path: string): Promise<string> {
  // A path that fails is not there yet.
  return lookups.getOrInsertComputed(
    path,
    () => Deno.realPath(path).catch(() => lookUpParent(path)).finally(() => lookups.delete(path)),
  );
}

async function lookUpParent(path: string): Promise<string> {
  const slash = path.lastIndexOf("/");
  return slash <= 0 ? path : await lookUp(path.slice(0, slash)) + path.slice(slash);
}

import { isWithin, NineError } from "../../os/mod.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { localRealPath } from "./real_path.ts";
import type { FolderSpec } from "./sync/mod.ts";

export interface FolderLocation extends Pick<FolderSpec, "folder" | "path" | "backup" | "isSingle"> {
  /** The folder's path without symlinks. Without it, the symlinks on network shares are not followed. */
  readonly real?: string;
}

/** Throws if a folder is in the node's home, or overlaps another one. Only a backup folder may contain others. */
export function checkPlace(location: FolderLocation, others: readonly FolderLocation[], home: string): void {
  const { folder, path, isSingle = false } = location;
  const real = location.real ?? localRealPath(folder, isSingle);
  if (isWithin(real, home)) {
    throw new NineError(
      "EINVAL",
      `${folder} is in the node's data directory: choose a folder outside ${home}`,
    );
  }
  for (const other of others) {
    const names = [other.folder, other.real ?? other.folder, localRealPath(other.folder, isSingle)];
    const isInside = names.some((one) => isWithin(real, one));
    const isAround = names.some((one) => isWithin(one, real));
    if (!isInside && !isAround) continue;
    if (isInside && isAround || (isInside ? other : location).backup === undefined) {
      throw new NineError(
        "EEXIST",
        `${folder} overlaps ${other.folder}, which is synced already: a file can be in one folder only`,
      );
    }
    if (isWithin(path, other.path) || isWithin(other.path, path)) {
      throw new NineError(
        "EEXIST",
        `${folder} overlaps ${other.folder}, and both would write to ${path}: choose a path in another volume`,
      );
    }
  }
}

/** Throws unless a new folder is a plain directory of this machine, or can be created as one. `real` is its path without symlinks. */
export async function checkFolder(folder: string, real: string): Promise<void> {
  // A path that cannot be reached counts as missing.
  const statOf = (path: string) => Deno.stat(path).catch(() => undefined);
  const mount = readMounts().findLast(({ path }) => isWithin(real, path));
  if (mount?.type === "fuse.lux9") {
    throw new NineError(
      "EINVAL",
      `${folder} is in a mount of Lux9, at ${mount.path}: unmount it, or choose a plain folder`,
    );
  }
  const found = await statOf(folder);
  if (found?.isDirectory === false) {
    throw new NineError("ENOTDIR", `${folder} is not a folder: lux9 link syncs single files`);
  }
  const parent = folder.slice(0, folder.lastIndexOf("/")) || "/";
  if (!found && !(await statOf(parent))?.isDirectory) {
    throw new NineError("ENOENT", `${parent} is not there: create it, or mount its disk`);
  }
}

/** A bind mount shows one directory at several paths, and resolving symlinks does not bring them together. */
import { isWithin, joinPath } from "../../os/mod.ts";
import type { Mounted } from "../../servers/host/mounts/mount_table.ts";

/** All paths without symlinks that show the file at the real path `real`, which comes first. No file system is accessed. */
export function spellingsOf(real: string, mounts: readonly Mounted[]): string[] {
  const own = mountHolding(real, mounts);
  if (own === undefined) return [real];
  const inFileSystem = joinPath(own.root, real.slice(own.path.length));
  const spellings = new Set([real]);
  for (const mount of mounts) {
    if (mount.device !== own.device || !isWithin(inFileSystem, mount.root)) continue;
    const path = joinPath(mount.path, inFileSystem.slice(mount.root.length));
    if (mountHolding(path, mounts) === mount) spellings.add(path);
  }
  return [...spellings];
}

/** The path by which a walk of the real path `folder` that enters no other mount reaches `real`, if it does. */
export function spellingIn(folder: string, real: string, mounts: readonly Mounted[]): string | undefined {
  const own = mountHolding(folder, mounts);
  return spellingsOf(real, mounts).find((path) =>
    isWithin(path, folder) && mountHolding(path, mounts) === own
  );
}

/** The last mount over a path hides the earlier ones. */
function mountHolding(real: string, mounts: readonly Mounted[]): Mounted | undefined {
  let found: Mounted | undefined;
  // The table need not begin with the root.
  for (const mount of mounts) {
    if (isWithin(real, mount.path) && (found === undefined || mount.path !== "/" || found.path === "/")) {
      found = mount;
    }
  }
  return found;
}

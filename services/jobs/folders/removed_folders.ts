import type { Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { volumeFolder } from "../../../node/home/mod.ts";
import { isWithin } from "../../../os/mod.ts";
import {
  directoryIdOf,
  isSameFolder,
  type KnownFolder,
  knownFolders,
  lastRemoved,
} from "../../folders/known_folders.ts";
import { localHomeOf } from "../../space/copy_space.ts";

export interface RemovedFolder extends KnownFolder {
  readonly volume: string;
}

/** The folders that a node on this machine has synced before, and whose volumes are still at their paths. */
export async function removedFolders(tree: Tree): Promise<RemovedFolder[]> {
  const home = await localHomeOf(tree);
  if (home === undefined) return [];
  const found: RemovedFolder[] = [];
  for (const { name, at } of await volumesOf(tree)) {
    const all = await knownFolders(volumeFolder(home, name));
    for (const known of all) {
      const hasMoved = all.some(({ id, removed }) => !removed && id !== undefined && id === known.id);
      if (known.removed && !hasMoved && at.some((top) => isWithin(known.entry.path, top))) {
        found.push({ ...known, volume: name });
      }
    }
  }
  return found;
}

/** How this very folder was synced last, if it was. With `path`, only its sync with that directory counts. */
export async function formerSyncOf(
  tree: Tree,
  folder: string,
  path?: string,
): Promise<RemovedFolder | undefined> {
  const id = await directoryIdOf(folder);
  return lastRemoved(
    (await removedFolders(tree)).filter((one) =>
      isSameFolder(one, folder, id) && (path === undefined || one.entry.path === path)
    ),
  );
}

/**
 * A name loses its base when an ignore rule begins, but its last version stays in the volume. When the rule ends, that version
 * would look like a new file, and come back into the folder. So the index of a backup folder notes such names, with their ids.
 */
import type { Pass } from "../engine/pass.ts";
import { split } from "../entry.ts";
import { Errno, errnoOf } from "../../../../os/mod.ts";
import type { Entry } from "../types.ts";
import { adoptPath } from "./adopt_tree.ts";

const PREFIX = "leftBehind ";

/** Call at the end of a pass, before its commit. */
export async function noteLeftBehind({ options: { backlog, exclusions, index, tree } }: Pass): Promise<void> {
  for (const path of backlog.leftovers.takeNew()) {
    if (!exclusions.isOfBackup) continue;
    const [dir, name] = split(path);
    try {
      const [entry] = await tree.stat(dir, [name]);
      if (entry) index.setMeta(PREFIX + path, entry.id);
    } catch (thrown) {
      // Its directory is gone.
      if (errnoOf(thrown) !== Errno.ESTALE) throw thrown;
    }
  }
}

/** Call for a name of the tree that has no base. If a rule has left it there, it gets one, so that the disk wins. Returns whether it did. */
export async function adoptLeftBehind(pass: Pass, path: string, entry: Entry): Promise<boolean> {
  const { exclusions, index, tree } = pass.options;
  if (!exclusions.isOfBackup || index.meta(PREFIX + path) !== entry.id) return false;
  const { isOneWay = false } = await tree.coverage();
  if (isOneWay) await adoptPath({ tree, index, yieldIfDue: () => pass.yieldIfDue() }, path, entry);
  index.setMeta(PREFIX + path, "");
  return isOneWay;
}

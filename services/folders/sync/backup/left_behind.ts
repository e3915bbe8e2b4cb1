/**
 * A name loses its base when an ignore rule begins, or a mount or special file takes its place. But its last version stays in the
 * volume. Afterwards that would look like a new file, and come back into the folder. So the index of a backup folder notes such
 * names, with their ids.
 */
import type { Base, BaseIndex } from "../bases/base_index.ts";
import type { Exclusions } from "../ignore/exclusions.ts";
import type { Backlog } from "../pending/backlog.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import { Look } from "../pending/marks.ts";
import { split } from "../entry.ts";
import { Errno, errnoOf } from "../../../../os/mod.ts";
import type { Entry } from "../types.ts";
import { adoptPath } from "./adopt_tree.ts";

const PREFIX = "leftBehind ";

/** The parts of the engine's pass that are needed here. */
interface Pass {
  readonly options: {
    readonly backlog: Backlog;
    readonly exclusions: Exclusions;
    readonly index: BaseIndex;
    readonly tree: TreeCalls;
    mark(path: string, look: number): void;
  };
  yieldIfDue(): Promise<void> | undefined;
}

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

/** Call before a name is reconciled. True if it has just got a base, with which the next pass decides about it. */
export async function handleLeftBehind(
  pass: Pass,
  { path, folder, tree, base }: { path: string; folder?: Entry; tree?: Entry; base?: Base },
): Promise<boolean> {
  const { exclusions, index, mark } = pass.options;
  if (!exclusions.isOfBackup || !tree) return false;
  if (folder?.kind === "mount" || folder?.kind === "special") {
    index.setMeta(PREFIX + path, tree.id);
    return false;
  }
  if (base || !await adoptLeftBehind(pass, path, tree)) return false;
  mark(path, Look.ALL);
  return true;
}

/** Gives a base to a name of the tree if it was left behind, so that the disk wins. Returns whether it did. */
export async function adoptLeftBehind(pass: Pass, path: string, entry: Entry): Promise<boolean> {
  const { exclusions, index, tree } = pass.options;
  if (!exclusions.isOfBackup || index.meta(PREFIX + path) !== entry.id) return false;
  const isOneWay = !index.stamps(path) && (await tree.coverage()).isOneWay === true;
  if (isOneWay) await adoptPath({ tree, index, yieldIfDue: () => pass.yieldIfDue() }, path, entry);
  index.setMeta(PREFIX + path, "");
  return isOneWay;
}

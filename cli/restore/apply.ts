import type { Files } from "../../faces/files/mod.ts";
import { type Moment, type Past, restore, restoreAtomically } from "../../faces/restore/mod.ts";
import { joinPath } from "../../os/mod.ts";
import { onPath } from "../on_path.ts";
import { visible } from "../output.ts";
import { progress } from "../terminal/mod.ts";
import type { Change } from "./plan.ts";

/** Makes the changes. `before` is the name of the snapshot that undoes them. */
export async function applyChanges(
  files: Files,
  past: Past,
  changes: readonly Change[],
  { isExact, before, signal }: { isExact: boolean; before: string; signal: AbortSignal },
): Promise<void> {
  const { tree } = files;
  const [{ action, below, source }] = changes;
  const restoreInNode = (moment: Moment, below: string, formerBelow = below) =>
    restoreAtomically(tree, {
      volume: past.volume,
      moment: moment.name,
      inside: past.inside + below,
      formerInside: moment.inside + formerBelow,
    }, `${before}.step`);
  if (source.moment === undefined) {
    await files.mkdir(joinPath(past.path, ".."), { parents: true });
    await onPath(past.path, () => restore(files, { path: past.path, source: source.path }));
    return;
  }
  const isRemoval = action === "remove" && below === "";
  if (isExact && !isRemoval) return await restoreInNode(source.moment, "");
  for (const { action, below, source, formerBelow } of isRemoval ? changes.toReversed() : changes) {
    signal.throwIfAborted();
    const path = past.path + below;
    progress.tell(visible(path));
    if (action === "remove") await onPath(path, () => tree.remove(path));
    // A file may have come back with its folder.
    else if (action === "replace" || !await files.find(path, { follow: false })) {
      await restoreInNode(source.moment!, below, formerBelow);
    }
  }
}

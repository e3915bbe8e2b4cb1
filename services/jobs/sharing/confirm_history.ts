import type { Tree } from "../../../9p/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { Exit } from "../../../os/mod.ts";
import type { FrontEnd } from "../front_end.ts";
import { hiddenFiles } from "./hidden_files.ts";

/**
 * Returns if a guest of the local volume would get no file that the user has deleted or ignored, or if the user agrees to
 * that. A guest is a replica, so nothing can be withheld from it. `volume` is undefined if this node has no replica.
 */
export async function confirmHistory(ui: FrontEnd, tree: Tree, volume: string | undefined): Promise<void> {
  const { deleted, ignored, hasMore, unknown } = await hiddenFiles(tree, volume);
  if (deleted.length + ignored.length + unknown.length === 0) return;
  const lines = [
    "A guest gets the whole volume with its history, including the earlier versions of every file.",
    ...deleted.map((path) => `  deleted: ${path}`),
    ...ignored.map((path) => `  ignored, but still in the volume: ${path}`),
    ...hasMore ? ["  and more"] : [],
    ...unknown.map((reason) => `  unknown: ${reason}`),
    "To remove a file for good, run lux9 volume purge PATH --yes on every node that has the volume, and remove the snapshots that it names." +
    (ignored.length > 0
      ? " An ignored file needs lux9 rm -r PATH first, so copy it if only the volume has it."
      : ""),
  ].map(visible);
  const question = "Let the guest read these files?";
  if (!ui.hasForms) lines.forEach((line) => ui.note(line));
  if (!ui.canAsk) {
    throw new Exit(
      "usage",
      "Nothing was changed, as the guest could read deleted or ignored files: remove them for good, or pass --with-history",
    );
  }
  // The web UI keeps an answer by its question, so that must have the list.
  if (!ui.saysYes(ui.hasForms ? [...lines, question].join("\n") : question)) {
    throw new Exit("failed", "Nothing was changed");
  }
}

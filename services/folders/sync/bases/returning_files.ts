import { Errno, errnoOf } from "../../../../os/mod.ts";
import { split } from "../entry.ts";
import type { TreeCalls } from "../tree/tree_side.ts";

const SHOWN_MAX = 100;

/** The sentence that lists the names which a copy of a folder lacks, and gets back from the volume. Undefined if there are none. */
export async function returningText(
  tree: TreeCalls,
  lacking: readonly string[],
): Promise<string | undefined> {
  const shown: string[] = [];
  let count = 0;
  for (const path of lacking.toSorted()) {
    const [dir, name] = split(path);
    const [entry] = await tree.stat(dir, [name]).catch((thrown) => {
      // The volume has lost the whole directory meanwhile.
      if (errnoOf(thrown) === Errno.ESTALE) return [];
      throw thrown;
    });
    if (entry && count++ < SHOWN_MAX) shown.push(entry.kind === "directory" ? `${path}/` : path);
  }
  if (count === 0) return undefined;
  const more = count > shown.length ? ` and ${count - shown.length} more` : "";
  return `Files that it lacked were brought back, so delete them again if you had deleted them: ${
    shown.join(", ")
  }${more}`;
}

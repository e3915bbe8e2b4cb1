import type { Tree } from "../../../9p/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import type { FrontEnd } from "../front_end.ts";
import { orderFolder } from "./folder_files.ts";

export interface Removal {
  readonly isThin: boolean;
  readonly force?: boolean | undefined;
  readonly forget?: boolean | undefined;
}

/** The job of `lux9 folder rm`. */
export async function removeFolder(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  { isThin, force, forget }: Removal,
): Promise<void> {
  const how = removalWords({ force, forget });
  if (isThin && how.length === 0) ui.progress.tell("Copying the large files into the volume");
  await orderFolder(tree, ["rm", folder, ...how]);
  let outcome = "It and the volume keep their files";
  if (isThin && force) {
    outcome =
      "The volume has no copy of its files above 1 MiB, and loses those that you change or delete there";
  }
  if (isThin && forget) {
    outcome = "The volume has given up its files above 1 MiB, except for those that a peer or vault has";
  }
  ui.print(visible(`${folder} is not synced any more. ${outcome}`));
}

export function removalWords({ force, forget }: Omit<Removal, "isThin">): string[] {
  return [...force ? ["force"] : [], ...forget ? ["forget"] : []];
}

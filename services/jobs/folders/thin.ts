import type { Tree } from "../../../9p/mod.ts";
import { orderFolder } from "./folder_files.ts";

export const THIN_PRICE = "A file above 1 MiB that you overwrite or delete here keeps its older version " +
  "only if a peer or vault already has it";

/** Throws if the folder cannot be thin. It changes nothing, and the volume of `path` need not exist yet. */
export function checkThin(tree: Tree, folder: string, path: string): Promise<void> {
  return orderFolder(tree, ["check-thin", folder, path]);
}

/** The option `--thin`, with its help and its checks. */
import { Option } from "commander";
import type { Tree } from "../../9p/mod.ts";
import { orderFolder } from "./folder_files.ts";

export const THIN_PRICE = "A file above 1 MiB that you overwrite or delete here keeps its older version " +
  "only if a peer or vault already has it";

export const THIN_HELP = `With --thin, the volume reads files above 1 MiB from the folder, and keeps no
second copy. If you overwrite or delete such a file, its older version survives
only where a peer or vault already has it.`;

export function thinOption(condition = ""): Option {
  return new Option("--thin", `${condition}keep no second copy of large files`);
}

/** Throws if the folder cannot be thin. It changes nothing, and the volume of `path` need not exist yet. */
export function checkThin(tree: Tree, folder: string, path: string): Promise<void> {
  return orderFolder(tree, ["check-thin", folder, path]);
}

/** The option `--thin`, with its help. */
import { Option } from "commander";

export const THIN_HELP = `With --thin, the volume reads files above 1 MiB from the folder, and keeps no
second copy. If you overwrite or delete such a file, its older version survives
only where a peer or vault already has it.`;

export function thinOption(condition = ""): Option {
  return new Option("--thin", `${condition}keep no second copy of large files`);
}

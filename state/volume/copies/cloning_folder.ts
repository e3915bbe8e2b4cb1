import { basename, dirname, join } from "node:path";

/**
 * The staging folder of a clone whose destination is `folder`. An interrupted clone leaves its data there.
 */
export function cloningFolder(folder: string): string {
  return join(dirname(folder), `.${basename(folder)}.cloning`);
}

import { Errno } from "../../../../os/mod.ts";
import { split } from "../entry.ts";
import type { Entry } from "../types.ts";
import type { Pass } from "./pass.ts";

/** Undefined if the tree has no such name, or no longer has its directory. */
export async function findInTree({ options: { tree } }: Pass, path: string): Promise<Entry | undefined> {
  const [dir, name] = split(path);
  try {
    return (await tree.stat(dir, [name]))[0];
  } catch (thrown) {
    if ((thrown as { errno?: number }).errno !== Errno.ESTALE) throw thrown;
  }
}

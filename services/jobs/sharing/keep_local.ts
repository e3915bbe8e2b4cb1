import type { Tree } from "../../../9p/mod.ts";
import { order } from "../../../faces/client/control/mod.ts";

/** Adds globs to those of a volume, whose first copy may still be on its way. */
export async function keepLocal(tree: Tree, name: string, globs: readonly string[] = []): Promise<void> {
  if (globs.length > 0) await order(tree, ["volume", "local", name, ...globs], "/ctl");
}

import type { Tree } from "../../9p/mod.ts";
import { baseName } from "../base/tree_paths.ts";

/** Refuses to remove or replace a conflict file that a program has open for writing, as `conflicts resolve` does. */
export async function checkConflictClosed(tree: Tree, path: string): Promise<void> {
  if (!baseName(path).includes(".conflict-")) return;
  // Loading this for every file would slow the start of the command.
  const { checkRemovable }: typeof import("../../faces/client/conflicts/mod.ts") = await import(
    import.meta.resolve("../../faces/client/conflicts/mod.ts")
  );
  await checkRemovable(tree, path);
}

import type { SqliteTreeIndex } from "../store/mod.ts";
import type { NodeId, TreeWriter } from "../tree/mod.ts";

/**
 * Up to format 5, texts merged within lines. Each replica computed the result and never stored it, and the
 * present rules would merge the same versions differently. So the shown text is stored as a version, as part
 * of the batch. Every replica does this for itself, and identical contents are no conflict.
 */
export function keepMergedTexts(tree: SqliteTreeIndex, writer: TreeWriter): void {
  for (const node of tree.keeping()) writer.keepMerged(node);
}

/**
 * The nodes in conflicts. Some may no longer be, since identical files and contents stopped counting as
 * conflicts.
 */
export function inConflict(tree: SqliteTreeIndex): Set<NodeId> {
  return new Set(tree.allConflicts().map(({ node }) => node));
}

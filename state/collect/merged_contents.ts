import type { DatabaseSync } from "node:sqlite";
import {
  rowsOf,
  SqliteTreeIndex,
  type TreeEdgeColumns,
  unpackTreeEdge,
  unpackTreeNode,
} from "../store/mod.ts";
import type { Content, NodeId } from "../tree/mod.ts";

/** The texts and the kept versions. Every replica must have those of them that are small enough to merge. */
export function* mergedContents(db: DatabaseSync): Generator<Pick<Content, "size" | "descriptor">> {
  yield* new SqliteTreeIndex(db).kept(false).filter(({ size }) => size > 0);
  yield* shownIn(db).filter(({ text, size }) => text && size > 0);
}

/** The contents that the documents show, of files and of conflict files. */
function* shownIn(db: DatabaseSync): Generator<Content> {
  for (const { id, data } of rowsOf<{ id: NodeId; data: Uint8Array }>(db, "SELECT id, data FROM tree_node")) {
    const { content } = unpackTreeNode(id, undefined, data);
    if (content) yield content;
  }
  const edges = "SELECT node, slot, parent, name, data FROM tree_edge WHERE version <> ''";
  for (const row of rowsOf<TreeEdgeColumns>(db, edges)) {
    const { version } = unpackTreeEdge(row);
    if (version) yield version;
  }
}

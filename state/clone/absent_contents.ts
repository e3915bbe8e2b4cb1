import type { DatabaseSync } from "node:sqlite";
import { decodeDescriptor } from "../chunks/mod.ts";
import {
  AbsentRows,
  fileContents,
  rowsOf,
  SqliteTreeIndex,
  type TreeEdgeColumns,
  unpackTreeEdge,
  unpackTreeNode,
} from "../store/mod.ts";
import { type Content, MERGE_BYTES_MAX, type NodeId } from "../tree/mod.ts";

/**
 * Marks all contents of an on-demand clone as absent. Those that text merges need are marked to be fetched
 * without waiting for a read.
 */
export function noteContents(db: DatabaseSync): void {
  const absent = new AbsentRows(db);
  const note = (descriptor: Uint8Array, isLater: boolean) => {
    const { id, depth, size } = decodeDescriptor(descriptor);
    if (id !== undefined) absent.add({ id, depth, size }, isLater);
  };
  for (const content of fileContents(db)) note(content, true);
  for (const { size, descriptor } of new SqliteTreeIndex(db).kept(false)) {
    if (size > 0) note(descriptor, size > MERGE_BYTES_MAX);
  }
  for (const content of shownIn(db)) {
    if (content.text && content.size > 0) note(content.descriptor, content.size > MERGE_BYTES_MAX);
  }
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

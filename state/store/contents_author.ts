import type { DatabaseSync } from "node:sqlite";
import type { NodeId } from "../tree/mod.ts";
import { unpackTreeNode } from "./documents/tree_rows.ts";
import { type NodeRow, unpackNode } from "./node_row.ts";
import { metaOf } from "./queries.ts";
import { recordAuthors } from "./history/record_authors.ts";
import { KEPT, unpackKept } from "./history/retained_history.ts";

const PRESENT =
  "SELECT id, node.data AS row, tree_node.data AS tree FROM node JOIN tree_node USING (id) WHERE ino = ?";
const ALL = "SELECT since, data FROM node WHERE ino = ?1 UNION ALL " +
  "SELECT since, data FROM node_past WHERE ino = ?1 ORDER BY since";

/**
 * The author of the contents in a present or past row. The rows of the first two releases name none, but the documents have the
 * author of a present version, and the journal has those of recent transactions. Undefined if neither shows it.
 */
export function contentsAuthor(db: DatabaseSync, row: NodeRow): string | undefined {
  if (row.author !== undefined || row.content === null) return row.author;
  return authorInDocuments(db, row) ?? authorInJournal(db, row);
}

function authorInDocuments(db: DatabaseSync, row: NodeRow): string | undefined {
  const found = db.prepare(PRESENT).get(row.ino) as
    | { id: NodeId; row: Uint8Array; tree: Uint8Array }
    | undefined;
  if (!found || !isSameVersion(unpackNode(row.ino, found.row), row)) return undefined;
  const { content } = unpackTreeNode(found.id, undefined, found.tree);
  // A migration stores a merged text as this replica's version, although others wrote parts of it.
  if (!content || content.text) return undefined;
  return content.descriptor.toHex() === row.content!.toHex() ? content.stamp.author : undefined;
}

function authorInJournal(db: DatabaseSync, row: NodeRow): string | undefined {
  const rows = db.prepare(ALL).all(row.ino) as { since: number; data: Uint8Array }[];
  const first = rows.find(({ data }) => isSameVersion(unpackNode(row.ino, data), row));
  // Where history is thinned, the first row that is left may come of a mere change of attributes.
  if (!first || first.since <= unpackKept(metaOf(db, KEPT) as Uint8Array | undefined).from) return undefined;
  const authors = recordAuthors(db, { from: first.since - 1, to: first.since });
  return authors.length === 1 ? authors[0].author : undefined;
}

function isSameVersion(a: NodeRow, b: NodeRow): boolean {
  return a.version === b.version && a.content?.toHex() === b.content?.toHex();
}

import { NineError } from "../../os/mod.ts";
import type { Head } from "./state_messages.ts";

/**
 * The format of records, chunks and rows as replicas exchange them. Replicas with different numbers exchange
 * nothing, so raising it splits a mesh. The storage format (`FORMAT` in state/store) is a separate number and
 * can change alone.
 */
export const EXCHANGE_FORMAT = 7;

/**
 * The tables and columns that a clone receives, in the order in which they are sent. They are part of the
 * exchange format. A table or column that the storage format adds is not sent, so a new column needs a
 * default.
 */
export const EXCHANGED_COLUMNS = {
  meta: ["key", "value"],
  node: ["ino", "id", "since", "data"],
  edge: ["eid", "parent", "name", "ino", "since", "sum"],
  xattr: ["ino", "name", "value", "since", "sum"],
  orphan: ["ino"],
  node_past: ["ino", "since", "until", "data"],
  edge_past: ["eid", "parent", "name", "ino", "since", "until", "sum"],
  xattr_past: ["ino", "name", "value", "since", "until", "sum"],
  chunk: ["id", "pack", "offset", "length", "keyId", "sum"],
  moment: ["seq", "time", "sum"],
  snapshot: ["name", "seq", "sec", "by"],
  journal: [
    "id",
    "seq",
    "author",
    "number",
    "previous",
    "time",
    "key",
    "vouches",
    "seen",
    "hash",
    "signature",
    "extensions",
  ],
  change: ["doc", "id", "bytes"],
  document: ["id", "saved", "sum"],
  extent: ["doc", "root", "seq", "keys", "operations", "changes"],
  tree_node: ["id", "alias", "data", "kept"],
  tree_edge: ["node", "slot", "version", "parent", "name", "conflictIn", "displaced", "data"],
  author: ["author", "key", "number", "hash", "seen"],
  copy: ["key", "since", "name"],
  absent: ["id", "depth", "size", "later"],
  untrimmed: ["doc", "mark"],
} as const;

export type ExchangedTable = keyof typeof EXCHANGED_COLUMNS;

export const CLONED = Object.keys(EXCHANGED_COLUMNS) as readonly ExchangedTable[];

/**
 * Returns the columns of each table. Throws EINVAL unless the peer announces exactly these tables, in this
 * exchange format.
 */
export function agreedColumns(head: Head, tables: readonly ExchangedTable[]): (readonly string[])[] {
  if (head.format !== EXCHANGE_FORMAT) {
    const side = head.format > EXCHANGE_FORMAT ? "this side" : "the other side";
    throw new NineError(
      "EINVAL",
      `The other copy exchanges format ${head.format}, and this one ${EXCHANGE_FORMAT}: upgrade lux9 on ${side}`,
    );
  }
  const columns = tables.map((table) => EXCHANGED_COLUMNS[table]);
  const isSame = head.tables.length === tables.length &&
    head.tables.every((sent, i) => sent.name === tables[i] && sent.columns.join() === columns[i].join());
  if (!isSame) throw new NineError("EINVAL", "The tables of the other copy are not those of this program");
  return columns;
}

import type { DatabaseSync } from "node:sqlite";
import { S } from "../../9p/qid.ts";
import type { ContentWriter } from "../contents/mod.ts";
import { type ChunkRowsWriter, isPartName, nodesIn, unpackNode } from "../store/mod.ts";
import { UNFINISHED_PREFIX } from "../store/unfinished_copies.ts";
import { ContentTally } from "./content_tally.ts";
import { IN_SNAPSHOT, keptForCopies, pastRows } from "./file_rows.ts";

/**
 * An SQL condition on a row `gone` of `edge_past`: its file has no name now, and never had another one. An unfinished copy of a
 * busy file has had two hidden names, which count as one.
 */
const IS_ONLY_NAME = "NOT EXISTS (SELECT 1 FROM edge WHERE ino = gone.ino) AND NOT EXISTS " +
  "(SELECT 1 FROM edge_past WHERE ino = gone.ino AND (parent <> gone.parent OR name <> gone.name AND " +
  `NOT (gone.name GLOB '${UNFINISHED_PREFIX}*' AND name GLOB '.lux9-part-*')))`;

/**
 * Deletes failed uploads from history, in the open transaction. Otherwise an upload that was too large would
 * keep the disk full. A file that ever had another name is kept, so that renaming cannot erase a file's
 * history. As in a purge, directories and snapshots are kept. Returns false if it stopped at about `rowsMax`
 * rows.
 */
export function dropAbandonedParts(
  db: DatabaseSync,
  contents: ContentWriter,
  chunks: ChunkRowsWriter,
  rowsMax: number,
): boolean {
  const named = db.prepare(
    `SELECT DISTINCT ino, name FROM edge_past AS gone WHERE name GLOB '.lux9-*' AND ${IS_ONLY_NAME}`,
  ).all() as { ino: number; name: string }[];
  const inside = db.prepare(
    `SELECT DISTINCT ino FROM edge_past AS gone WHERE parent = ? AND ${IS_ONLY_NAME}`,
  );
  const versionsOf = db.prepare("SELECT data FROM node_past WHERE ino = ?");
  const removals = ["node_past", "xattr_past", "edge_past"].map((table) =>
    db.prepare(`DELETE FROM ${table} WHERE ino = ? AND NOT ${IN_SNAPSHOT}`)
  );
  const isOpen = db.prepare("SELECT 1 FROM node WHERE ino = ?");
  const parts = new Set(named.filter(({ name }) => isPartName(name)).map(({ ino }) => ino));
  const dropped = new Set<string>();
  let rows = 0;
  for (const ino of parts) {
    if (rows >= rowsMax) break;
    const versions = versionsOf.all(ino).map(({ data }) => unpackNode(ino, data as Uint8Array));
    if (versions.length === 0 || isOpen.get(ino) !== undefined) continue;
    if ((versions[0].mode & S.IFMT) === S.IFDIR) {
      for (const child of inside.all(ino)) parts.add(child.ino as number);
      continue;
    }
    for (const { content } of versions) if (content !== null) dropped.add(content.toHex());
    for (const removal of removals) rows += Number(removal.run(ino).changes);
  }
  if (rows > 0) markPurged(db, contents, chunks, dropped);
  return rows < rowsMax;
}

/**
 * The contents of removed files are normally kept for other replicas. Marks those of failed uploads absent
 * instead, as a purge does.
 */
function markPurged(
  db: DatabaseSync,
  contents: ContentWriter,
  chunks: ChunkRowsWriter,
  dropped: ReadonlySet<string>,
): void {
  const { parts, others = [] } = Object.groupBy(
    keptForCopies(db, contents.reader),
    ({ content, isRemoved }) => isRemoved && dropped.has(content.toHex()) ? "parts" : "others",
  );
  if (parts === undefined) return;
  const staying = new ContentTally(contents);
  for (const { content } of others) staying.add(content);
  for (const { content } of nodesIn(db)) staying.add(content);
  for (const holder of ["snapshots", "history"] as const) {
    for (const { node } of pastRows(db, holder)) staying.add(node.content);
  }
  staying.purgeOthers(parts.map(({ content }) => content), chunks);
}

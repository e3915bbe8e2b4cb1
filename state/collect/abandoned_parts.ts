import type { DatabaseSync } from "node:sqlite";
import { S } from "../../9p/mod.ts";
import { isPartName, unpackNode } from "../store/mod.ts";
import { IN_SNAPSHOT } from "./file_rows.ts";

/** True of a row `gone` of `edge_past` whose file never had another name, and has none now. */
const IS_ONLY_NAME = "NOT EXISTS (SELECT 1 FROM edge WHERE ino = gone.ino) AND NOT EXISTS " +
  "(SELECT 1 FROM edge_past WHERE ino = gone.ino AND (parent <> gone.parent OR name <> gone.name))";

/**
 * Takes failed uploads out of history, within the transaction that is open: one that was too large would else keep the disk
 * full. A file that ever had another name stays, so nobody erases a file's history by renaming it. As in a purge,
 * directories and the rows of snapshots stay. False if more than about `rowsMax` rows had to go.
 */
export function dropAbandonedParts(db: DatabaseSync, rowsMax: number): boolean {
  const named = db.prepare(
    `SELECT DISTINCT ino, name FROM edge_past AS gone WHERE name GLOB '.lux9-*' AND ${IS_ONLY_NAME}`,
  ).all() as { ino: number; name: string }[];
  const inside = db.prepare(
    `SELECT DISTINCT ino FROM edge_past AS gone WHERE parent = ? AND ${IS_ONLY_NAME}`,
  );
  const anyVersion = db.prepare("SELECT data FROM node_past WHERE ino = ? LIMIT 1");
  const removals = ["node_past", "xattr_past", "edge_past"].map((table) =>
    db.prepare(`DELETE FROM ${table} WHERE ino = ? AND NOT ${IN_SNAPSHOT}`)
  );
  const isOpen = db.prepare("SELECT 1 FROM node WHERE ino = ?");
  const parts = new Set(named.filter(({ name }) => isPartName(name)).map(({ ino }) => ino));
  let rows = 0;
  for (const ino of parts) {
    if (rows >= rowsMax) return false;
    const row = anyVersion.get(ino) as { data: Uint8Array } | undefined;
    if (row === undefined || isOpen.get(ino) !== undefined) continue;
    if ((unpackNode(ino, row.data).mode & S.IFMT) === S.IFDIR) {
      for (const child of inside.all(ino)) parts.add(child.ino as number);
    } else for (const removal of removals) rows += Number(removal.run(ino).changes);
  }
  return true;
}

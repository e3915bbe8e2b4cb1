import type { DatabaseSync } from "node:sqlite";
import { type EdgeRow, ROOT } from "../../tree/mod.ts";
import { REVIVED_FILE_SQL, type TreeEdgeColumns, unpackTreeEdge } from "./tree_rows.ts";

const DEPTH_MAX = 10_000;

/** The paths of the files that one replica has removed, and that stay because another wrote to them at the same time. */
export function revivedFiles(db: DatabaseSync): string[] {
  const placesOf = db.prepare("SELECT * FROM tree_edge WHERE node = ? AND version = ''");
  const unpacked = (rows: unknown[]) => (rows as TreeEdgeColumns[]).map(unpackTreeEdge);
  function pathOf({ shown }: EdgeRow): string[] {
    let path = "";
    for (let depth = 0; shown && depth < DEPTH_MAX; depth++) {
      path = `/${shown.name}${path}`;
      if (shown.parent === ROOT) return [path];
      shown = unpacked(placesOf.all(shown.parent)).find((row) => row.shown)?.shown;
    }
    return [];
  }
  return unpacked(db.prepare(`SELECT * FROM tree_edge WHERE ${REVIVED_FILE_SQL}`).all()).flatMap(pathOf);
}

import type { DatabaseSync } from "node:sqlite";
import { type ChunkReader, decodeDescriptor } from "../chunks/mod.ts";
import { metaOf, type NodeRow, ROOT_INO, rowsOf, unpackNode } from "../store/mod.ts";
import type { SnapshotsReport } from "../volume/mod.ts";
import { IN_SNAPSHOT } from "./file_rows.ts";

const NAMED_MAX = 10;
const DEPTH_MAX = 4096;

/**
 * The snapshots that have files whose contents this replica lacks, as after a file of a thin folder was overwritten. A replica
 * that fetches contents on demand has none, since it lacks most contents by design.
 */
export function snapshotGaps(db: DatabaseSync, reader: ChunkReader): SnapshotsReport {
  const hasAbsent = db.prepare("SELECT 1 FROM absent LIMIT 1").get() !== undefined;
  if (!hasAbsent || metaOf(db, "contents") === "on-demand") return { incomplete: [] };
  const snapshots = Array.from(
    rowsOf<{ name: string; seq: number }>(db, "SELECT name, seq FROM snapshot ORDER BY seq, name"),
    ({ name, seq }) => ({ name, seq, files: 0, paths: [] as string[] }),
  );
  const versions = rowsOf<{ ino: number; since: number; until: number | null; data: Uint8Array }>(
    db,
    `SELECT ino, since, until, data FROM node_past WHERE ${IN_SNAPSHOT} UNION ALL ` +
      "SELECT ino, since, NULL, data FROM node WHERE since <= (SELECT max(seq) FROM snapshot)",
  );
  for (const { ino, since, until, data } of versions) {
    if (!lacksContents(reader, unpackNode(ino, data))) continue;
    for (const snapshot of snapshots.filter(({ seq }) => since <= seq && seq < (until ?? Infinity))) {
      const path = snapshot.files++ < NAMED_MAX ? pathAt(db, ino, snapshot.seq) : undefined;
      if (path !== undefined) snapshot.paths.push(path);
    }
  }
  return {
    incomplete: snapshots.filter(({ files }) => files > 0)
      .map(({ name, files, paths }) => ({ name, files, paths: paths.sort() })),
  };
}

function lacksContents(reader: ChunkReader, { nlink, content }: NodeRow): boolean {
  return nlink > 0 && !!content?.length && !reader.lacking(decodeDescriptor(content)).next().done;
}

/** One of the paths that a file had after the record `seq`. */
function pathAt(db: DatabaseSync, file: number, seq: number): string | undefined {
  const edgeTo = db.prepare(
    "SELECT parent, name FROM edge WHERE ino = :ino AND since <= :seq UNION ALL " +
      "SELECT parent, name FROM edge_past WHERE ino = :ino AND since <= :seq AND until > :seq LIMIT 1",
  );
  let path = "";
  let ino = file;
  for (let depth = 0; ino !== ROOT_INO; depth++) {
    const edge = edgeTo.get({ ino, seq }) as { parent: number; name: string } | undefined;
    if (edge === undefined || depth > DEPTH_MAX) return undefined;
    path = `/${edge.name}${path}`;
    ino = edge.parent;
  }
  return path;
}

import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { ChunkReader, decodeDescriptor, Packs } from "../chunks/mod.ts";
import { type Disk, readingDisk } from "../disk/mod.ts";
import { DATABASE, PACKS } from "../guard/mod.ts";
import {
  AbsentRows,
  ChunkRows,
  fileContents,
  IndexWriter,
  metaOf,
  nodesIn,
  SqliteTreeIndex,
} from "../store/mod.ts";
import { S } from "../../9p/qid.ts";

/** The most paths that a report lists. */
const NAMED_MAX = 20;

/** Marks damaged chunks as absent in the open transaction, so that they are fetched from another replica. */
export function markAbsent(db: DatabaseSync, disk: Disk, damaged: readonly Uint8Array[]): void {
  if (damaged.length === 0) return;
  const remove = db.prepare("DELETE FROM chunk WHERE id = ?");
  for (const id of damaged) remove.run(id);
  const absent = new AbsentRows(db);
  using reader = readerOf(db, disk);
  const names = new Set(damaged.map(String));
  const seen = new Set<string>();
  const note = (descriptor: Uint8Array) => {
    const content = decodeDescriptor(descriptor);
    for (const piece of reader.chunks.lacking(content, 0, content.size, false, seen)) {
      if (names.has(String(piece.id))) absent.add(piece, false);
    }
  };
  for (const content of fileContents(db)) note(content);
  for (const { size, descriptor } of new SqliteTreeIndex(db).kept(false)) if (size > 0) note(descriptor);
}

/** Current files with missing chunks. */
export interface LackingFiles {
  readonly count: number;
  /** The volume paths of some of them. */
  readonly paths: readonly string[];
}

/** For a volume that is not open. */
export function lackingIn(folder: string, namedMax: number = NAMED_MAX): LackingFiles {
  using db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
  return lackingFiles(db, readingDisk(folder), namedMax);
}

/** How many files a closed volume has, without directories, and their total size. */
export function fileTotalsIn(folder: string): { files: number; fileBytes: number } {
  using db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
  const totals = { files: 0, fileBytes: 0 };
  for (const { mode, nlink, size } of nodesIn(db)) {
    if (nlink === 0 || (mode & S.IFMT) === S.IFDIR) continue;
    totals.files++;
    if ((mode & S.IFMT) === S.IFREG) totals.fileBytes += size;
  }
  return totals;
}

export function lackingFiles(db: DatabaseSync, disk: Disk, namedMax: number = NAMED_MAX): LackingFiles {
  if (db.prepare("SELECT 1 FROM absent LIMIT 1").get() === undefined) return { count: 0, paths: [] };
  using reader = readerOf(db, disk);
  const paths: string[] = [];
  let count = 0;
  const index = new IndexWriter(db);
  for (const { ino, content } of nodesIn(db)) {
    if (content === null || reader.chunks.lacking(decodeDescriptor(content)).next().done) continue;
    const path = index.pathOf(ino);
    if (path === undefined) continue;
    count++;
    if (paths.length < namedMax) paths.push(path);
  }
  return { count, paths: paths.sort() };
}

function readerOf(db: DatabaseSync, disk: Disk): Disposable & { readonly chunks: ChunkReader } {
  const key = metaOf(db, "key") as Uint8Array;
  const chunks = new ChunkReader({ packs: new Packs(disk, PACKS), index: new ChunkRows(db), key });
  return { chunks, [Symbol.dispose]: () => chunks.close() };
}

/** Finds journals in the tree that belong to an earlier database. The formats: https://www.sqlite.org/fileformat2.html */
import { Buffer } from "node:buffer";
import { blockCount, hashOf, parseTime } from "../../entry.ts";
import type { BaseIndex } from "../../bases/base_index.ts";
import type { DatabaseFile } from "./database_files.ts";
import type { Pass } from "../pass.ts";

const DATABASE_HEADER_BYTES = 100;
const WAL_HEADER_BYTES = 32;
const WAL_PAGE_SIZE_AT = 8;
const FRAME_HEADER_BYTES = 24;
const PAGE_SIZES = [512, 1024, 2048, 4096, 8192, 16384, 32768, 65536];

/** Whether the tree's database was replaced without its journal, as by `lux9 put`. */
export async function isLeftBehind(
  pass: Pass,
  database: DatabaseFile,
  journal: DatabaseFile,
): Promise<boolean> {
  const { path, base, data } = database;
  if (!journal.data.tree || journal.data.tree !== journal.base?.hashes) return false;
  if (!base || !data.folder || !data.tree || data.tree === base.hashes || data.tree === data.folder) {
    return false;
  }
  if (journal.suffix === "-wal") return !await isCheckpoint(pass, database, journal);
  // A transaction changes the header only at its commit, which ends the journal.
  const header = (await pass.options.tree.readBlock(path, database.tree!, 0))[0].subarray(
    0,
    DATABASE_HEADER_BYTES,
  );
  return Buffer.compare(header, pass.options.disk.head(path, DATABASE_HEADER_BYTES)) !== 0;
}

/** Whether each page of the tree's database equals the folder's page, or comes from the log. */
async function isCheckpoint(pass: Pass, { path, tree }: DatabaseFile, log: DatabaseFile): Promise<boolean> {
  const { pageBytes, frames } = await readLog(pass, log);
  if (frames.size === 0) return false;
  using old = pass.options.disk.open(path);
  let number = 1;
  for (let block = 0; block < blockCount(tree!.size); block++) {
    const bytes = (await pass.options.tree.readBlock(path, tree!, block))[0];
    const before = block < blockCount(old.entry.size)
      ? old.readBlock(block, old.entry.size)
      : new Uint8Array();
    for (let at = 0; at < bytes.length; at += pageBytes, number++) {
      const page = bytes.subarray(at, at + pageBytes);
      const was = at < before.length ? before.subarray(at, at + pageBytes) : new Uint8Array(pageBytes);
      if (Buffer.compare(page, was) !== 0 && !frames.has(`${number} ${hashOf(page)}`)) return false;
    }
    await pass.yieldIfDue();
  }
  return true;
}

/** The number and hash of the page in each frame. */
async function readLog(
  pass: Pass,
  { path, tree }: DatabaseFile,
): Promise<{ pageBytes: number; frames: Set<string> }> {
  const frames = new Set<string>();
  let pageBytes = 0;
  let rest = Buffer.alloc(0);
  for (let block = 0; block < blockCount(tree!.size); block++) {
    rest = Buffer.concat([rest, (await pass.options.tree.readBlock(path, tree!, block))[0]]);
    if (block === 0 && rest.length >= WAL_HEADER_BYTES) {
      [pageBytes, rest] = [rest.readUInt32BE(WAL_PAGE_SIZE_AT), rest.subarray(WAL_HEADER_BYTES)];
    }
    if (!PAGE_SIZES.includes(pageBytes)) break;
    for (const length = FRAME_HEADER_BYTES + pageBytes; rest.length >= length; rest = rest.subarray(length)) {
      frames.add(`${rest.readUInt32BE(0)} ${hashOf(rest.subarray(FRAME_HEADER_BYTES, length))}`);
    }
    await pass.yieldIfDue();
  }
  return { pageBytes, frames };
}

/**
 * An earlier release left a journal in the tree once a rule ignored it, and went on copying the database. The first scan
 * of its index meets such a journal, which is older than the database.
 */
export function isFromBeforeRule(index: BaseIndex, database: DatabaseFile, journal: DatabaseFile): boolean {
  if (index.meta("journals") || !database.base || !database.tree || journal.base) return false;
  return journal.data.tree !== undefined && journal.data.tree !== journal.data.folder &&
    parseTime(journal.tree!.mtime).sec < parseTime(database.tree.mtime).sec;
}

export function noteJournalsSeen(index: BaseIndex): void {
  index.setMeta("journals", "seen");
  index.commit();
}

import type { DatabaseSync } from "node:sqlite";
import { decodeDescriptor } from "../chunks/mod.ts";
import { mergedContents } from "../collect/mod.ts";
import { AbsentRows, fileContents, metaOf, PURGED } from "../store/mod.ts";
import { ARRIVING_BYTES } from "../store/absent_rows.ts";
import { MERGE_BYTES_MAX } from "../tree/mod.ts";
import { isThin, STORED_BYTES_MAX } from "../store/thin_rows.ts";

const DEFERRED_BYTES_MIN = 4 * 1024 * 1024;
/** A session gets at most 128 chunks in each round trip. */
const DEFERRED_MEAN_BYTES_MIN = 8 * 1024;

/**
 * Marks all contents of a clone without packs as absent. Those that text merges need are marked to be fetched
 * without waiting for a read, as are the small files of a thin volume.
 */
export function noteContents(db: DatabaseSync): void {
  const absent = new AbsentRows(db);
  const purged = db.prepare(`SELECT 1 FROM absent WHERE id = ? AND later = ${PURGED}`);
  const note = (descriptor: Uint8Array, isLater: boolean) => {
    const { id, depth, size } = decodeDescriptor(descriptor);
    if (id !== undefined && purged.get(id) === undefined) absent.add({ id, depth, size }, isLater);
  };
  const wantedBytesMax = isThin(db) && metaOf(db, "contents") !== "on-demand" ? STORED_BYTES_MAX : 0;
  for (const content of fileContents(db)) note(content, decodeDescriptor(content).size > wantedBytesMax);
  for (const { size, descriptor } of mergedContents(db)) note(descriptor, size > MERGE_BYTES_MAX);
}

/** Marks a whole clone without packs as one whose contents follow in sessions. */
export function noteArriving(db: DatabaseSync): void {
  // A clone for a thin subfolder is on demand, so its contents would never come.
  if (metaOf(db, "contents") === "on-demand") return;
  const bytes = new AbsentRows(db).filesAfter(0).reduce((sum, { size }) => sum + size, 0);
  db.prepare("INSERT INTO meta(key, value) VALUES(?, ?)").run(ARRIVING_BYTES, bytes);
}

/** Whether a clone has any contents to fetch, be it only those of its history. */
export function hasContents(db: DatabaseSync): boolean {
  return db.prepare("SELECT 1 FROM chunk UNION ALL SELECT 1 FROM absent LIMIT 1").get() !== undefined;
}

/** Whether sessions should fetch a whole clone's contents. Otherwise they come sooner in the source's stream of packs. */
export function isWorthDeferring(db: DatabaseSync): boolean {
  const { bytes, mean } = db.prepare("SELECT total(length) AS bytes, avg(length) AS mean FROM chunk")
    .get() as { bytes: number; mean: number };
  // If the source lacks contents itself, the copy might be arriving for ever.
  const isSourceWhole =
    db.prepare(`SELECT 1 FROM absent WHERE later <> ${PURGED} LIMIT 1`).get() === undefined;
  // Sessions take more processor time than the stream of packs, and a lone file cannot appear before the end anyway.
  const hasSeveralFiles = !new AbsentRows(db).filesAfter(0).drop(1).next().done;
  return isSourceWhole && hasSeveralFiles && bytes >= DEFERRED_BYTES_MIN && mean >= DEFERRED_MEAN_BYTES_MIN;
}

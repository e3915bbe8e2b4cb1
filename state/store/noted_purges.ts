/** The purges of a volume, kept in `meta` for its vaults: a disk that lies in a drawer learns of them much later. */
import { hash } from "node:crypto";
import type { DatabaseSync } from "node:sqlite";
import { metaOf } from "./queries.ts";

/** A key of `meta`: the number of the last purge. */
export const LAST_PURGE = "lastPurge";
const PURGES_MAX = 4096;
/** A purge must work on a full disk, so its row stays small. */
const CONTENTS_MAX = 128;

/** It has hashes only, since a name may be the secret that was purged. */
export interface NotedPurge {
  readonly number: number;
  readonly timeMs: number;
  readonly pathHash: string;
  readonly hasCurrentFiles: boolean;
  /** The marks of the largest contents that it erased. */
  readonly contents: readonly string[];
}

export function purgePathHash(names: readonly string[]): string {
  return hash("sha256", names.join("/"), "hex").slice(0, 32);
}

export function purgeMarkOf(content: Uint8Array): string {
  return hash("sha256", content, "hex").slice(0, 20);
}

/** Call within a transaction. `erased` has the descriptors of contents, largest first. */
export function notePurge(
  db: DatabaseSync,
  path: readonly string[],
  hasCurrentFiles: boolean,
  erased: readonly Uint8Array[],
): void {
  const number = Number(metaOf(db, LAST_PURGE) ?? 0) + 1;
  const contents = erased.slice(0, CONTENTS_MAX).map(purgeMarkOf);
  const purge: NotedPurge = {
    number,
    timeMs: Date.now(),
    pathHash: purgePathHash(path),
    hasCurrentFiles,
    contents,
  };
  const put = db.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES(?, ?)");
  put.run(LAST_PURGE, number);
  put.run(keyOf(number), JSON.stringify(purge));
  db.prepare("DELETE FROM meta WHERE key = ?").run(keyOf(number - PURGES_MAX));
}

/** Oldest first. */
export function notedPurges(db: DatabaseSync): NotedPurge[] {
  return db.prepare("SELECT value FROM meta WHERE key GLOB 'purge *' ORDER BY key").all().map(({ value }) =>
    JSON.parse(value as string)
  );
}

function keyOf(number: number): string {
  return `purge ${String(number).padStart(12, "0")}`;
}

/** ownCloud's checksums, which rclone and sync apps compare. */
import { createHash } from "node:crypto";
import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { type Files, isRacyTag, type OpenFile } from "../client/files/mod.ts";
import { Slots } from "../../lib/async/slots.ts";
import { HttpError } from "../http/mod.ts";
import { sqlitePaths } from "../../lib/sqlite_paths.ts";
import { removeQuietly } from "../../os/mod.ts";

export const OWNCLOUD = "http://owncloud.org/ns";
export const CHECKSUMS_KEY = `{${OWNCLOUD}}checksums`;

const ALGORITHMS = ["SHA1", "MD5"];
const FILES_AT_ONCE = 4;
const KEPT_MAX = 1_000_000;
/** It is a cache: a loss of power may cost its rows, and a damaged file is made anew. */
const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS checksums (path TEXT UNIQUE, version TEXT, text TEXT);`;

/** Computes a file's checksums when they are first asked for, and keeps them in `file` until its contents change. */
export class Checksums {
  readonly #slots = new Slots(FILES_AT_ONCE);
  #db: DatabaseSync | undefined;

  constructor(readonly file: string) {}

  /** As `SHA1:… MD5:…`. Throws where the caller cannot read the file. */
  async of(files: Files, path: string, signal: AbortSignal): Promise<string> {
    const opened = await files.open(path);
    try {
      const { etag, size, modified } = opened.info;
      const version = `${etag} ${size} ${modified}`;
      const kept = this.#try((db) =>
        db.prepare("SELECT text FROM checksums WHERE path = ? AND version = ?").get(path, version)
      );
      if (kept) return String(kept.text);
      const text = await this.#slots.take().then((free) => this.#compute(opened, signal).finally(free));
      const isRacy = etag !== undefined && isRacyTag(etag);
      if (!isRacy && (await files.find(path))?.etag === etag) this.#keep(path, version, text);
      return text;
    } finally {
      opened.close();
    }
  }

  /** A file that has begun is finished also for a client that gave up: its next attempt then gets further. */
  async #compute(opened: OpenFile, signal: AbortSignal): Promise<string> {
    signal.throwIfAborted();
    const hashes = ALGORITHMS.map((name) => createHash(name.toLowerCase()));
    for await (const piece of opened.stream(0, opened.info.size, { reuses: true })) {
      for (const hash of hashes) hash.update(piece);
    }
    return hashes.map((hash, i) => `${ALGORITHMS[i]}:${hash.digest("hex")}`).join(" ");
  }

  #keep(path: string, version: string, text: string): void {
    this.#try((db) => {
      const { lastInsertRowid } = db.prepare("REPLACE INTO checksums VALUES (?, ?, ?)").run(
        path,
        version,
        text,
      );
      db.prepare("DELETE FROM checksums WHERE rowid <= ?").run(Number(lastInsertRowid) - KEPT_MAX);
    });
  }

  /** Without the database, as on a full disk, checksums are computed each time. */
  #try<T>(use: (db: DatabaseSync) => T): T | undefined {
    try {
      if (!this.#db) (this.#db = openSqlite(this.file)).exec(SCHEMA);
      return use(this.#db);
    } catch {
      this.#db?.close();
      this.#db = undefined;
      for (const path of sqlitePaths(this.file)) removeQuietly(path);
    }
  }
}

/** Passes a body on, and throws 400 at its end if it does not have the checksum of the header `OC-Checksum`. */
export async function* verified(
  body: AsyncIterable<Uint8Array>,
  header: string | null,
): AsyncGenerator<Uint8Array> {
  const [, name, expected] = /^(SHA1|SHA256|MD5):(\w+)$/i.exec(header ?? "") ?? [];
  if (!name) return yield* body;
  const hash = createHash(name.toLowerCase());
  for await (const piece of body) {
    hash.update(piece);
    yield piece;
  }
  const found = hash.digest("hex");
  if (found !== expected.toLowerCase()) {
    throw new HttpError(
      400,
      "EINVAL",
      `The body has the ${name} ${found}, and OC-Checksum says ${expected}: send it again`,
    );
  }
}

import { Buffer } from "node:buffer";
import { mkdirSync, rmSync } from "node:fs";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openSqlite } from "../../../lib/sqlite.ts";
import { crc32 } from "node:zlib";
import { statementsOf, transaction } from "../../../state/store/mod.ts";
import type { Pack } from "../format/mod.ts";
import type { Ref } from "../head/mod.ts";
import { sqlitePaths } from "../../../lib/sqlite_paths.ts";

const FILE = "catalog.sqlite";

/** Half of a keyed hash still never collides. */
const ID_BYTES = 16;

/** `name[16] key[32] bytes[4] number[4]` */
const ENTRY_BYTES = 56;

/** The column `length` has a chunk's plain length above this factor. So stored indexes from before compression need no migration. */
const PLAIN_STEP = 2 ** 32;

/** `plainLength` is 0 unless the chunk is compressed. */
type LocationRow = Record<"pack" | "offset" | "length" | "plainLength", number>;

export interface NumberedPack {
  /** Grows in the order in which this node has learnt of the packs. */
  readonly number: number;
  readonly name: string;
  readonly ref: Ref;
}

/** The packs of a part, as views of packed entries: a TiB has 260,000. */
export function* packsIn(entries: Buffer | undefined): Generator<Entry> {
  for (let at = 0; entries && at < entries.length; at += ENTRY_BYTES) yield new Entry(entries, at);
}

export class Entry implements NumberedPack {
  constructor(readonly entries: Buffer, readonly at: number) {}

  get number(): number {
    return this.entries.readUInt32LE(this.at + 52);
  }

  get name(): string {
    return this.entries.toString("hex", this.at, this.at + 16);
  }

  get ref(): Ref {
    const { entries, at, name } = this;
    return { name, key: entries.toString("hex", at + 16, at + 48), bytes: entries.readUInt32LE(at + 48) };
  }
}

/**
 * Finds chunks in the parts of a vault's catalog. It is a cache, which jobs at different heads share: each ignores the packs
 * that its own head lacks.
 */
export class CatalogIndex implements Disposable {
  readonly #db: DatabaseSync;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  /** Without a folder it is in memory. */
  constructor(readonly folder?: string) {
    if (folder !== undefined) mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.#db = openSqlite(folder === undefined ? ":memory:" : `${folder}/${FILE}`);
    try {
      this.#db.exec(SCHEMA);
    } catch (thrown) {
      this.#db.close();
      throw thrown;
    }
    this.#sql = statementsOf(this.#db, SQL);
  }

  static remove(folder: string): void {
    for (const path of sqlitePaths(`${folder}/${FILE}`)) rmSync(path, { force: true });
  }

  /** Undefined unless the part was added. A wrong entry could make a pack look unused, so the row has a checksum. */
  packsOf(part: string): Buffer | undefined {
    const row = this.#sql.part.get(part) as { packs: Uint8Array; sum: number } | undefined;
    if (row === undefined || crc32(row.packs) !== row.sum) return undefined;
    return Buffer.from(row.packs.buffer, row.packs.byteOffset, row.packs.length);
  }

  /** Its chunks are found after `finish`. */
  add(part: string, packs: readonly Pack[]): Buffer {
    const entries = Buffer.alloc(packs.length * ENTRY_BYTES);
    return transaction(this.#db, () => {
      for (const [i, pack] of packs.entries()) {
        const { name, key, bytes } = pack.ref;
        const number = this.#sql.pack.get(name)?.number as number | undefined ?? this.#stage(pack);
        const at = i * ENTRY_BYTES + entries.write(name + key, i * ENTRY_BYTES, "hex");
        entries.writeUInt32LE(number, entries.writeUInt32LE(bytes, at));
      }

      this.#sql.addPart.run(part, entries, crc32(entries));
      return entries;
    });
  }

  /** Sorts the added chunks in at once. Part by part, each would write nearly every page of a large index. */
  finish(): void {
    if (this.#sql.anyStaged.get() === undefined) return;
    transaction(
      this.#db,
      () => this.#db.exec("INSERT OR IGNORE INTO chunk SELECT * FROM staged ORDER BY id; DELETE FROM staged"),
    );
  }

  /** Newest first. */
  placesOf(id: Uint8Array): LocationRow[] {
    return this.#sql.places.all(id.subarray(0, ID_BYTES)) as LocationRow[];
  }

  /** The bytes that compression has saved in all packs. */
  savedBytes(): number {
    return this.#sql.saved.get()!.bytes as number;
  }

  /** A list that `keepList` got. The caller verifies it. */
  list(id: Uint8Array): Uint8Array | undefined {
    return this.#sql.list.get(id.subarray(0, ID_BYTES))?.bytes as Uint8Array | undefined;
  }

  /** Saves each later checkpoint the download of the list's pack. */
  keepList(id: Uint8Array, bytes: Uint8Array): void {
    this.#sql.addList.run(id.subarray(0, ID_BYTES), bytes);
  }

  /** Forgets all other parts, and their packs once these are a fifth of all. */
  keepOnly(parts: readonly string[], packs: readonly number[]): void {
    const removeOthers = (table: string, column: string, kept: readonly unknown[]) =>
      this.#db.prepare(`DELETE FROM ${table} WHERE ${column} NOT IN (SELECT value FROM json_each(?))`).run(
        JSON.stringify(kept),
      );
    transaction(this.#db, () => {
      removeOthers("part", "name", parts);
      if (Number(this.#sql.count.get()!.count) * 0.8 <= packs.length) return;
      removeOthers("pack", "number", packs);
      this.#db.exec(
        "DELETE FROM chunk WHERE pack NOT IN (SELECT number FROM pack); DELETE FROM list WHERE id NOT IN (SELECT id FROM chunk)",
      );
    });
  }

  [Symbol.dispose](): void {
    if (this.#db.isOpen) this.#db.close();
  }

  #stage({ ref, chunks }: Pack): number {
    const number = Number(this.#sql.addPack.run(ref.name).lastInsertRowid);
    const prefix = Buffer.alloc(ID_BYTES);
    let offset = 0;
    for (const { id, length, plainLength = 0 } of chunks) {
      prefix.write(id, "latin1");
      this.#sql.stage.run(prefix, number, offset, plainLength * PLAIN_STEP + length);
      offset += length;
    }
    return number;
  }
}

const SCHEMA = `
  PRAGMA busy_timeout = 600000; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
  PRAGMA cache_size = -4096; PRAGMA journal_size_limit = 4194304;
  CREATE TABLE IF NOT EXISTS part(name TEXT PRIMARY KEY, packs BLOB NOT NULL, sum INTEGER NOT NULL);
  CREATE TABLE IF NOT EXISTS pack(number INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE);
  CREATE TABLE IF NOT EXISTS chunk(id BLOB, pack INTEGER, offset INTEGER, length INTEGER, PRIMARY KEY (id, pack)) WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS list(id BLOB PRIMARY KEY, bytes BLOB NOT NULL);
  CREATE TABLE IF NOT EXISTS staged(id BLOB, pack INTEGER, offset INTEGER, length INTEGER);
`;

const SQL = {
  part: "SELECT packs, sum FROM part WHERE name = ?",
  addPart: "INSERT OR REPLACE INTO part VALUES(?, ?, ?)",
  pack: "SELECT number FROM pack WHERE name = ?",
  addPack: "INSERT INTO pack(name) VALUES(?)",
  count: "SELECT count(*) AS count FROM pack",
  anyStaged: "SELECT 1 FROM staged LIMIT 1",
  stage: "INSERT INTO staged VALUES(?, ?, ?, ?)",
  places: `SELECT pack, offset, length % ${PLAIN_STEP} AS length, length / ${PLAIN_STEP} AS plainLength
    FROM chunk WHERE id = ? ORDER BY pack DESC`,
  saved:
    `SELECT total(length / ${PLAIN_STEP} - length % ${PLAIN_STEP}) AS bytes FROM chunk WHERE length >= ${PLAIN_STEP}`,
  list: "SELECT bytes FROM list WHERE id = ?",
  addList: "INSERT OR REPLACE INTO list VALUES(?, ?)",
} as const;

import type { DatabaseSync } from "node:sqlite";
import { openSqlite } from "../../lib/sqlite.ts";
import { Packs } from "../chunks/mod.ts";
import { NineError } from "../../os/mod.ts";
import { realDisk } from "../disk/mod.ts";
import { DATABASE, PACKS } from "../guard/mod.ts";
import { packRows } from "../store/mod.ts";
import { CLONED, EXCHANGE_FORMAT, EXCHANGED_COLUMNS, type ExchangedTable } from "./exchange_format.ts";
import { STATE_TABLES } from "./rejoin.ts";
import { newPackMessage, packHead, type PackPosition, STATE, stateMessage } from "./state_messages.ts";
import { isThin } from "../store/thin_rows.ts";
import { externalPackMessages, layOutExternalPacks } from "./external_packs.ts";

/** The entries of `meta` that a clone inherits. Never its author, signing key or place. */
export const CLONED_META = [
  "volume",
  "key",
  "seq",
  "applied",
  "lastIno",
  "lastEid",
  "lastNumber",
  "lastRecord",
  "clock",
  "shared",
  "kept",
  "trimmed",
] as const;

const ROWS_BYTES = 256 * 1024;
/** Small enough that a message with its framing is read in one piece. */
const PACK_BYTES = 960 * 1024;

interface PackEnd {
  readonly pack: number;
  readonly bytes: number;
}

/**
 * A snapshot of a replica, to send while it keeps running: a read transaction freezes the database, and packs
 * only grow. No pack may be removed until the transfer has ended.
 */
export class StateSource implements Disposable {
  readonly #db: DatabaseSync;
  readonly #folder: string;
  #packs: PackEnd[] = [];
  #isOpen = true;
  #hasExternalPacks = false;
  readonly #readChunk: (id: Uint8Array) => Uint8Array | undefined;

  /** `readChunk` serves the contents of thin folders. */
  constructor(folder: string, readChunk: (id: Uint8Array) => Uint8Array | undefined = () => undefined) {
    this.#readChunk = readChunk;
    this.#folder = folder;
    this.#db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
    // The first read fixes the transaction's snapshot.
    this.#db.exec("BEGIN; SELECT count(*) FROM meta");
  }

  /** All rows that a clone needs. With `isWhole`, `contents` sends the packs afterwards. */
  *clone(isWhole: boolean): Generator<Uint8Array> {
    this.#hasExternalPacks = isWhole && isThin(this.#db);
    if (this.#hasExternalPacks) layOutExternalPacks(this.#db);
    if (isWhole) {
      this.#packs = this.#db.prepare(
        "SELECT pack, max(offset + length) AS bytes FROM chunk GROUP BY pack ORDER BY pack",
      ).all() as unknown as PackEnd[];
    }
    yield* this.rows(CLONED, this.#packs.reduce((sum, { bytes }) => sum + bytes, 0), isWhole);
    if (this.#hasExternalPacks) this.#db.exec("COMMIT");
    else this[Symbol.dispose]();
  }

  /** The packs from that position on, and the end message. */
  *contents(from: PackPosition): Generator<Uint8Array> {
    using files = new Packs(realDisk(this.#folder), PACKS);
    for (const { pack, bytes } of this.#packs) {
      if (pack < from.pack) continue;
      const start = pack === from.pack ? from.offset : 0;
      const external = this.#hasExternalPacks &&
        externalPackMessages(this.#db, { pack, offset: start }, this.#readChunk);
      if (external) {
        yield* external;
        continue;
      }
      for (let offset = start; offset < bytes; offset += PACK_BYTES) {
        const piece = newPackMessage({ pack, offset }, Math.min(PACK_BYTES, bytes - offset));
        try {
          files.read(pack, offset, piece.bytes);
        } catch (thrown) {
          throw new NineError("EIO", `The contents of the copy cannot be read: ${(thrown as Error).message}`);
        }
        yield piece.message;
      }
    }
    yield stateMessage(STATE.end);
  }

  /** The rows that a rejoining replica needs. */
  *state(): Generator<Uint8Array> {
    yield* this.rows(STATE_TABLES, 0);
    this[Symbol.dispose]();
  }

  /** The head, and then the rows of these tables. Chunk rows are sent only if their bytes follow. */
  *rows(tables: readonly ExchangedTable[], bytes: number, hasChunks = true): Generator<Uint8Array> {
    const columns = tables.map((name) => [...EXCHANGED_COLUMNS[name]]);
    const { volume, files } = this.#db.prepare(
      "SELECT (SELECT value FROM meta WHERE key = 'volume') AS volume, (SELECT count(*) FROM node) AS files",
    ).get() as { volume: string; files: number };
    yield packHead({
      format: EXCHANGE_FORMAT,
      volume,
      files,
      bytes,
      tables: tables.map((name, i) => ({ name, columns: columns[i] })),
    });
    const keys = CLONED_META.map((key) => `'${key}'`).join(", ");
    const queries = tables.map((name, table) => ({
      table,
      columns: columns[table],
      sql: `SELECT ${columns[table].join(", ")} FROM ${name}` +
        (name === "meta" ? ` WHERE key IN (${keys})` : name === "chunk" && !hasChunks ? " WHERE false" : ""),
    }));
    for (const piece of packRows(this.#db, queries, ROWS_BYTES)) yield stateMessage(STATE.rows, piece);
  }

  [Symbol.dispose](): void {
    if (this.#isOpen) this.#db.close();
    this.#isOpen = false;
  }
}

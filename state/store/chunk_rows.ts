import type { DatabaseSync, StatementSync } from "node:sqlite";
import { Subscribers } from "../../os/mod.ts";
import { AbsentRows, type FoundRow } from "./absent_rows.ts";
import { formatOf } from "./schema.ts";

const FORMAT_WITH_SUMS = 7;

/** A chunk's place in a pack. See state/chunks. */
export interface ChunkRow {
  readonly pack: number;
  readonly offset: number;
  readonly length: number;
  readonly keyId: number;
  readonly sum?: number | null;
}

/** Finds chunks by their ids. */
export class ChunkRows {
  protected readonly db: DatabaseSync;
  readonly #find: StatementSync;
  #absent: StatementSync | undefined;
  #anyAbsent: StatementSync | undefined;

  constructor(db: DatabaseSync) {
    this.db = db;
    // `verify` also reads volumes of older formats.
    const sum = formatOf(db) < FORMAT_WITH_SUMS ? "" : ", sum";
    this.#find = db.prepare(`SELECT pack, offset, length, keyId${sum} FROM chunk WHERE id = ?`);
  }

  find(id: Uint8Array): ChunkRow | undefined {
    return this.#find.get(id) as ChunkRow | undefined;
  }

  /** Whether a chunk that `find` did not find is known to be absent. */
  isAbsent(id: Uint8Array): boolean {
    return this.absentBytes(id) !== undefined;
  }

  absentBytes(id: Uint8Array): number | undefined {
    this.#absent ??= this.db.prepare("SELECT CAST(size AS REAL) AS size FROM absent WHERE id = ?");
    return this.#absent.get(id)?.size as number | undefined;
  }

  /** Whether any chunk is absent. */
  get hasAbsent(): boolean {
    this.#anyAbsent ??= this.db.prepare("SELECT 1 FROM absent LIMIT 1");
    return this.#anyAbsent.get() !== undefined;
  }
}

/** Finds and writes chunk rows. The caller manages the transactions. */
export class ChunkRowsWriter extends ChunkRows {
  readonly #add: StatementSync;
  readonly #remove: StatementSync;
  readonly #inPack: StatementSync;
  readonly absent: AbsentRows;
  /** An absent chunk has arrived. Emitted in the same transaction. */
  readonly found = new Subscribers<[row: FoundRow]>();

  constructor(db: DatabaseSync) {
    super(db);
    this.absent = new AbsentRows(db);
    this.#add = db.prepare(
      "INSERT OR REPLACE INTO chunk(id, pack, offset, length, keyId, sum) VALUES(?, ?, ?, ?, ?, ?)",
    );
    this.#remove = db.prepare("DELETE FROM chunk WHERE id = ?");
    this.#inPack = db.prepare("SELECT id, pack, offset, length, keyId FROM chunk WHERE pack = ?");
  }

  add(id: Uint8Array, { pack, offset, length, keyId, sum = null }: ChunkRow): void {
    this.#add.run(id, pack, offset, length, keyId, sum);
    const found = this.absent.take(id);
    if (found) this.found.emit(found);
  }

  remove(id: Uint8Array): void {
    this.#remove.run(id);
  }

  /** Deletes the rows of all chunks in a pack. */
  removeIn(pack: number): void {
    this.db.prepare("DELETE FROM chunk WHERE pack = ?").run(pack);
  }

  *inPack(pack: number): Generator<ChunkRow & { readonly id: Uint8Array }> {
    // A pack may have hundreds of thousands of chunks, too many to load at once.
    yield* this.#inPack.iterate(pack) as unknown as Iterable<ChunkRow & { id: Uint8Array }>;
  }
}

import type { DatabaseSync, StatementSync } from "node:sqlite";
import { isExternal } from "../chunks/mod.ts";
import { entriesOf } from "../ingest/mod.ts";
import type { Span } from "../operation/mod.ts";
import { type ChunkRowsWriter, statementsOf } from "../store/mod.ts";
import { type ThinFile, ThinRows } from "../store/thin_rows.ts";
import type { Leaf } from "./leaves.ts";

/** Writes the rows that say which files have which chunks. The caller manages the transactions. */
export class ExternalRows extends ThinRows {
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(db: DatabaseSync, readonly chunks: ChunkRowsWriter) {
    super(db);
    this.#sql = statementsOf(db, SQL);
  }

  addFile({ root, path, stamp, content }: Omit<ThinFile, "number" | "covered">): ThinFile {
    return this.#sql.addFile.get(root, path, stamp, content) as unknown as ThinFile;
  }

  setFile({ number, root, path, stamp, content, covered }: ThinFile): void {
    this.#sql.setFile.run(root, path, stamp, content, covered, number);
  }

  /** Makes a file the chunk's place. A copy in a pack becomes garbage. */
  refer(file: number, { id, offset, length }: Leaf): void {
    this.chunks.add(id, { pack: -file, offset, length, keyId: 0 });
  }

  /** Notes that a file has a chunk that stays in its pack. */
  addSpare(file: number, { id, offset }: Leaf): void {
    this.#sql.addSpare.run(id, file, offset);
  }

  isStored(id: Uint8Array): boolean {
    const place = this.chunks.find(id);
    return place !== undefined && !isExternal(place);
  }

  isPinned(id: Uint8Array): boolean {
    return this.#sql.isPinned.get(pinPrefix(id)) !== undefined;
  }

  pin(id: Uint8Array): void {
    this.#sql.pin.run(pinPrefix(id));
  }

  /** Applies the tables of chunks that a thin folder has sent without their bytes, and that turn `before` into `after`. */
  enter(spans: readonly Span[], before: Uint8Array | null, after: Uint8Array): void {
    let file: ThinFile | undefined;
    for (const { source, table, offset: start } of spans.flatMap((span) => span.chunks ?? [])) {
      if (source === undefined) continue;
      file ??=
        this.filesAt(source.root, source.path).findLast(({ content, stamp }) =>
          stamp === source.stamp && content.toHex() === before?.toHex()
        ) ?? this.addFile({ ...source, content: after });
      let { covered } = file;
      let offset = start;
      for (const { id, length } of entriesOf(table)) {
        // A stored chunk leaves its pack only later, after a look at the pins and at the file.
        const isStored = id !== undefined && this.isStored(id);
        if (isStored) {
          this.addSpare(file.number, { id, offset, length });
        } else if (id !== undefined) {
          this.refer(file.number, { id, offset, length });
        }
        if (!isStored && covered === offset) {
          covered += length;
        }
        offset += length;
      }
      file = { ...file, content: after, covered };
    }
    if (file) this.setFile(file);
  }

  /** Some of the chunks whose place is this file. */
  chunksIn(file: number, max: number): Leaf[] {
    return this.#sql.chunksIn.all(-file, max) as unknown as Leaf[];
  }

  /** The external chunks that a file has, in order. */
  externalChunksOf(file: number): Leaf[] {
    return this.#sql.externalChunksOf.all({ file }) as unknown as Leaf[];
  }

  /**
   * Forgets up to `max` chunks of a file, and with the last one the file itself. Each moves to another file that has it,
   * or else becomes absent. Returns how many there were.
   */
  forget(file: number, max: number): number {
    this.#sql.removeSpares.run(file);
    const leaves = this.chunksIn(file, max);
    for (const { id, length } of leaves) {
      const [spare] = this.spares(id);
      if (spare) {
        this.#sql.move.run(-spare.file, spare.offset, id);
        this.#sql.removeSpare.run(id, spare.file);
      } else {
        this.chunks.remove(id);
        this.chunks.absent.add({ id, depth: 0, size: length }, !this.isPinned(id));
      }
    }
    if (leaves.length < max) this.#sql.removeFile.run(file);
    else this.uncover(file);
    return leaves.length;
  }

  /** Has the file's chunks recorded again when its folder next names it. */
  uncover(file: number): void {
    this.#sql.uncover.run(file);
  }
}

/** The first 47 bits of an id. A collision only keeps a chunk in its pack. */
export function pinPrefix(id: Uint8Array): number {
  return id.subarray(1, 6).reduce((prefix, byte) => prefix * 256 + byte, id[0] >> 1);
}

const SQL = {
  addFile: "INSERT INTO thin_file VALUES(NULL, ?, ?, ?, ?, 0) RETURNING *",
  setFile: "UPDATE thin_file SET root = ?, path = ?, stamp = ?, content = ?, covered = ? WHERE number = ?",
  uncover: "UPDATE thin_file SET covered = 0 WHERE number = ?",
  removeFile: "DELETE FROM thin_file WHERE number = ?",
  addSpare: "REPLACE INTO thin_spare VALUES(?, ?, ?)",
  removeSpare: "DELETE FROM thin_spare WHERE id = ? AND file = ?",
  removeSpares: "DELETE FROM thin_spare WHERE file = ?",
  move: "UPDATE chunk SET pack = ?, offset = ? WHERE id = ?",
  chunksIn: "SELECT id, offset, length FROM chunk WHERE pack = ? LIMIT +?",
  externalChunksOf: "SELECT id, offset, length FROM chunk WHERE pack = -:file UNION ALL " +
    "SELECT id, thin_spare.offset, length FROM thin_spare CROSS JOIN chunk USING (id) " +
    "WHERE file = :file AND pack < 0 AND pack <> -:file ORDER BY 2",
  isPinned: "SELECT 1 FROM thin_pin WHERE prefix = ?",
  pin: "INSERT OR IGNORE INTO thin_pin VALUES(?)",
} as const;

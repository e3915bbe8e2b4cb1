import { randomBytes } from "node:crypto";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import {
  authorOf,
  directoryOf,
  type DocId,
  type DocumentCore,
  documentOf,
  type Documents,
  type Dot,
  packValue,
  parseKey,
  type TreeDocument,
  unpackPuts,
} from "../../tree/mod.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { checkJournal, type Entry } from "./journal.ts";
import { statementsOf } from "../statements.ts";

/** The most documents that stay cached, apart from those with an open change. */
const LOADED_MAX = 64;
/**
 * Extra cache for the shards of a directory that is being filled, since each transaction touches them all.
 * Enough for two levels of shards.
 */
const SHARDS_MAX = 16 + 256;
/**
 * A document is saved whole after this many changes, or once the changes are 64 KiB larger than its saved
 * form.
 */
const CHANGES_MAX = 64;

interface Loaded {
  readonly document: TreeDocument;
  /** The number and size of the changes since the document was saved. */
  changes: number;
  bytes: number;
  savedBytes: number;
}

interface DocumentRow {
  readonly root: number;
  readonly seq: number;
  /** The number of records that changed the document since `seq`. */
  readonly changes: number;
  readonly operations: number;
  /** Null if the document was never saved. */
  readonly saved: Uint8Array | null;
  readonly sum: number | null;
}

/**
 * A document's size: its number of keys, and the number of writes to them ever. The excess of writes over
 * keys is history.
 */
export interface Extent {
  readonly doc: DocId;
  readonly keys: number;
  readonly operations: number;
}

/** The documents in the database. Each is its last saved form plus the journal's changes since then. */
export class StoredDocuments implements Documents {
  /** Every start uses a new actor id. */
  readonly actor = randomBytes(16).toString("hex");
  /** Loaded documents, least recently used first. */
  readonly #loaded = new Map<DocId, Loaded>();
  readonly #keys = new Map<DocId, number>();
  /** The last entry of `#loaded`, which need not be moved to the end again. */
  #newest: DocId | undefined;
  /** The large directory that was changed last. */
  #filling: string | undefined;
  readonly #sql: Record<keyof typeof SQL, StatementSync>;

  constructor(readonly db: DatabaseSync, readonly core: DocumentCore) {
    this.#sql = statementsOf(db, SQL);
  }

  get(id: DocId): TreeDocument | undefined {
    let loaded = this.#loaded.get(id);
    if (loaded === undefined) {
      loaded = this.#load(id);
      if (loaded === undefined) return undefined;
    } else if (id === this.#newest) return loaded.document;
    else this.#loaded.delete(id);
    this.#loaded.set(id, loaded);
    this.#newest = id;
    return loaded.document;
  }

  create(id: DocId): TreeDocument {
    const document = this.core.create(id, this.actor);
    this.#loaded.set(id, { document, changes: 0, bytes: 0, savedBytes: 0 });
    this.#newest = id;
    return document;
  }

  keysIn(id: DocId): number {
    const loaded = this.#loaded.get(id);
    if (loaded !== undefined) return loaded.document.size;
    let keys = this.#keys.get(id);
    if (keys === undefined) {
      keys = (this.#sql.keysIn.get(id) as { keys: number } | undefined)?.keys ?? 0;
      this.#keys.set(id, keys);
    }
    return keys;
  }

  drop(id: DocId): void {
    this.#loaded.get(id)?.document.free();
    this.#loaded.delete(id);
  }

  /**
   * Accounts for records that this replica has appended to the journal, and saves the documents that have
   * many changes. Returns each changed document's size.
   */
  changed(entries: readonly Entry[]): Extent[] {
    const extents = new Map<DocId, Extent>();
    for (const { id: record, changes } of entries) {
      for (const [id, { byteLength }] of changes) {
        const loaded = this.#loaded.get(id);
        if (loaded === undefined) continue;
        loaded.changes++;
        loaded.bytes += byteLength;
        const { size: keys, operations } = loaded.document;
        this.#keys.delete(id);
        // A document that this record created consists of all changes after the previous record.
        this.#sql.extend.run(id, record - 1, record - 1, keys, operations);
        extents.set(id, { doc: id, keys, operations });
      }
    }
    const last = entries.at(-1)?.id ?? 0;
    for (const id of extents.keys()) {
      const { changes, bytes, savedBytes } = this.#loaded.get(id)!;
      if (changes >= CHANGES_MAX || bytes >= savedBytes + 65_536) this.#save(id, last);
    }
    this.#trimAfter(extents.values());
    return [...extents.values()];
  }

  /**
   * Accounts for other replicas' records up to `last`, and saves each changed document whole. Which values
   * are concurrent depends on what their writers had seen, and `replay` does not work that out again.
   */
  received(ids: Iterable<DocId>, last: number): Extent[] {
    const extents: Extent[] = [];
    for (const id of ids) {
      const { document } = this.#loaded.get(id)!;
      const { size: keys, operations } = document;
      this.#keys.delete(id);
      this.#sql.extend.run(id, last, last, keys, operations);
      this.#save(id, last);
      this.#sql.rooted.run(last, last, keys, operations, id);
      extents.push({ doc: id, keys, operations });
    }
    this.#trimAfter(extents);
    return extents;
  }

  /** Evicts the least recently used documents, except `but`. All their changes must be in the database. */
  trim(but?: DocId): void {
    const ids = [...this.#loaded.keys()];
    const shards = new Set(ids.filter((id) => directoryOf(id) === this.#filling).slice(-SHARDS_MAX));
    for (const id of ids) {
      if (this.#loaded.size <= LOADED_MAX + shards.size) return;
      if (id !== but && !shards.has(id)) this.drop(id);
    }
  }

  #trimAfter(changed: Iterable<Extent>): void {
    for (const { doc } of changed) if (doc !== documentOf(directoryOf(doc))) this.#filling = directoryOf(doc);
    this.trim();
  }

  /**
   * Replaces the document of the same id, and discards the old one. Only changes after record `seq` apply to
   * the new one.
   */
  replace(next: TreeDocument, seq: number): void {
    const { id, size, operations } = next;
    const saved = next.save();
    this.drop(id);
    this.#keys.delete(id);
    this.#sql.put.run(id, saved, crc32(saved));
    this.#sql.rooted.run(seq, seq, size, operations, id);
  }

  /** Deletes a document that is empty. */
  remove(id: DocId): void {
    this.drop(id);
    this.#keys.delete(id);
    this.#sql.remove.run(id);
    this.#sql.removeExtent.run(id);
  }

  /** Up to `max` documents that still depend on journal changes up to record `seq`. */
  needing(seq: number, max: number): DocId[] {
    return (this.#sql.needing.all(seq, max) as { doc: DocId }[]).map(({ doc }) => doc);
  }

  /** Saves a document as of record `seq`, so that it no longer needs the changes up to that record. */
  settle(id: DocId, seq: number): void {
    if (this.get(id) !== undefined) this.#save(id, seq);
    this.trim();
  }

  /**
   * The documents to compact: those with more overwrites than both `slack` and `part` times their keys, and
   * those of deleted directories.
   */
  overgrown(slack: number, part: number): DocId[] {
    return (this.#sql.overgrown.all(slack, part) as { doc: DocId }[]).map(({ doc }) => doc);
  }

  /**
   * Rebuilds damaged documents from their changes, in the open transaction, and returns a message for each.
   * Throws EIO if the journal lacks some of the changes.
   */
  mend(): string[] {
    const mended: string[] = [];
    for (const id of this.ids()) {
      const { root, saved, sum } = this.#sql.get.get(id) as unknown as DocumentRow;
      if (sum === null || crc32(saved!) === sum) continue;
      this.drop(id);
      const document = this.core.create(id, this.actor);
      // A re-rooted document cannot be rebuilt: its changes start from the damaged saved form.
      const changes = this.#sql.since.all(id, root) as unknown as ChangeRow[];
      try {
        if (changes.length === 0) throw new Error("there are none");
        for (const wrong of checkJournal(this.db)) throw wrong;
        replay(document, changes);
      } catch (thrown) {
        document.free();
        throw new NineError(
          "EIO",
          `Document ${id} is damaged, and cannot be rebuilt from its changes: ${reasonOf(thrown)}`,
        );
      }
      const whole = document.save();
      this.#sql.put.run(id, whole, crc32(whole));
      this.#sql.saved.run(changes[changes.length - 1].id, id);
      document.free();
      mended.push(`Document ${id} was damaged, and was rebuilt from the journal`);
    }
    return mended;
  }

  ids(): DocId[] {
    return (this.#sql.ids.all() as { doc: DocId }[]).map(({ doc }) => doc);
  }

  /** Yields every document, for verification. The caller must be done with each before it takes the next. */
  *all(): Generator<TreeDocument> {
    for (const doc of this.ids()) {
      const document = this.get(doc);
      if (document !== undefined) yield document;
    }
  }

  free(): void {
    for (const id of [...this.#loaded.keys()]) this.drop(id);
  }

  #save(id: DocId, seq: number): void {
    const loaded = this.#loaded.get(id)!;
    const saved = loaded.document.save();
    this.#sql.put.run(id, saved, crc32(saved));
    this.#sql.saved.run(seq, id);
    Object.assign(loaded, { changes: 0, bytes: 0, savedBytes: saved.byteLength });
  }

  #load(id: DocId): Loaded | undefined {
    const row = this.#sql.get.get(id) as DocumentRow | undefined;
    if (row === undefined) return undefined;
    const { seq, sum } = row;
    const saved = row.saved ?? new Uint8Array(0);
    if (sum !== null && crc32(saved) !== sum) {
      throw new NineError("EIO", `Document ${id} of ${saved.byteLength} bytes does not match its checksum`);
    }
    const document = saved.byteLength === 0
      ? this.core.create(id, this.actor)
      : this.core.load(id, saved, this.actor);
    const changes = this.#sql.since.all(id, seq) as unknown as ChangeRow[];
    if (changes.length !== row.changes) {
      document.free();
      throw new NineError(
        "EIO",
        `Document ${id} is damaged: only ${changes.length} of ${row.changes} records since it was saved are left`,
      );
    }
    replay(document, changes);
    document.operations = Math.max(document.operations, row.operations);
    const bytes = changes.reduce((sum, { bytes }) => sum + bytes.byteLength, 0);
    return { document, changes: changes.length, bytes, savedBytes: saved.byteLength };
  }
}

/**
 * Replays this replica's own changes since a document was saved. Each had seen all earlier values, so it
 * replaces them.
 */
function replay(document: TreeDocument, changes: readonly ChangeRow[]): void {
  for (const { author, number, bytes } of changes) {
    const dot: Dot = { author: authorOf(author), number };
    for (const { key, payload } of unpackPuts(bytes)) {
      const node = parseKey(key)?.node ?? directoryOf(document.id);
      document.set(key, payload ? [packValue(payload, node, dot)] : []);
    }
    document.commit();
  }
}

interface ChangeRow {
  readonly id: number;
  readonly author: Uint8Array;
  readonly number: number;
  readonly bytes: Uint8Array;
}

const SQL = {
  get:
    "SELECT extent.root, extent.seq, changes, operations, saved, sum FROM extent LEFT JOIN document ON id = doc WHERE doc = ?",
  put: "INSERT OR REPLACE INTO document(id, saved, sum) VALUES(?, ?, ?)",
  remove: "DELETE FROM document WHERE id = ?",
  extend: "INSERT INTO extent(doc, root, seq, keys, operations, changes) VALUES(?, ?, ?, ?, ?, 1) " +
    "ON CONFLICT DO UPDATE SET keys = excluded.keys, operations = excluded.operations, changes = changes + 1",
  saved: "UPDATE extent SET seq = ?, changes = 0 WHERE doc = ?",
  rooted: "UPDATE extent SET root = ?, seq = ?, keys = ?, operations = ?, changes = 0 WHERE doc = ?",
  removeExtent: "DELETE FROM extent WHERE doc = ?",
  keysIn: "SELECT keys FROM extent WHERE doc = ?",
  ids: "SELECT doc FROM extent",
  since: "SELECT change.id, author, number, bytes FROM change JOIN journal ON journal.id = change.id " +
    "WHERE doc = ? AND change.id > ? ORDER BY change.id",
  // The primary key of `change` finds the first one that a document needs.
  needing: "SELECT doc FROM extent WHERE " +
    "(SELECT min(change.id) FROM change WHERE change.doc = extent.doc AND change.id > extent.seq) <= ? LIMIT +?",
  overgrown: "SELECT doc FROM extent WHERE operations - keys > max(?, keys * ?) " +
    "OR NOT EXISTS (SELECT 1 FROM node WHERE id = substr(doc, 1, instr(doc || '.', '.') - 1))",
} as const;

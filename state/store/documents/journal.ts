import type { DatabaseSync, SQLInputValue, StatementSync } from "node:sqlite";
import {
  Authors,
  type AuthorState,
  type CopyKey,
  HASH_BYTES,
  hashOf,
  packExtensions,
  packSeen,
  type Record,
  type Seen,
  SEEN_MAX,
  type SignedRecord,
  unpackExtensions,
  unpackSeen,
  verifySignature,
} from "../../record/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { type Author, authorBytes, authorOf, type Changes, type DocId } from "../../tree/mod.ts";
import { type Moment, momentSum, RecordTimes } from "../history/record_times.ts";
import { statementsOf } from "../statements.ts";

/** Above this many records, or bytes of changes, the oldest records are deleted. */
export interface JournalBounds {
  readonly records: number;
  readonly bytes: number;
}

export const JOURNAL_BOUNDS: JournalBounds = { records: 8192, bytes: 64 * 1024 * 1024 };
/** How many records one query reads. */
const PAGE = 256;

/** A journal record, with its local id. */
export interface Entry {
  /** Ids follow the order of applying on this replica, which is a causal order. */
  readonly id: number;
  readonly changes: Changes;
}

/** The identity that signs records: a replica's key, and its current incarnation. */
export interface Writer {
  readonly author: Author;
  readonly key: CopyKey;
}

/**
 * The journal: signed records of every transaction's changes to the documents, local or from other replicas.
 * Replicas synchronize by exchanging these records. Each author's records form a hash chain.
 */
export class Journal {
  readonly #sql: globalThis.Record<keyof typeof SQL, StatementSync>;
  readonly #moments: RecordTimes;
  readonly #writer: Writer;
  #authors: Authors;
  #records: number;
  #bytes: number;
  #lastId: number;

  constructor(db: DatabaseSync, writer: Writer, readonly bounds: JournalBounds = JOURNAL_BOUNDS) {
    this.#sql = statementsOf(db, SQL);
    this.#moments = new RecordTimes(db);
    this.#writer = writer;
    this.#records = (this.#sql.count.get() as { records: number }).records;
    this.#bytes = (this.#sql.countBytes.get() as { bytes: number }).bytes;
    this.#lastId = Number((this.#sql.lastId.get() as { value: number } | undefined)?.value ?? 0);
    this.#authors = readAuthors(this.#sql.authors, this.#sql.copies);
  }

  /** The stored state of every author whose records are here. */
  get authors(): Authors {
    return this.#authors;
  }

  get lastId(): number {
    return this.#lastId;
  }

  /** The id of the oldest record that is still kept, or the next id if there is none. */
  get firstId(): number {
    return (this.#sql.firstId.get() as { id: number | null }).id ?? this.#lastId + 1;
  }

  /** The number of records that this replica wrote in its current incarnation. */
  get number(): number {
    return this.#authors.get(this.#writer.author)?.number ?? 0;
  }

  /**
   * Appends the changes of transaction `seq`, made at `sec` seconds since 1970. `vouches` has the public keys
   * of newly admitted replicas, and goes into the first record.
   */
  append(
    seq: number,
    sec: number,
    changes: readonly Changes[],
    vouches: readonly Uint8Array[] = [],
  ): Entry[] {
    this.#moments.add(seq, sec);
    for (const each of vouches) this.#sql.letIn.run(each, Math.floor(sec));
    return changes.map((each, i) => {
      const seen = this.#newlySeen();
      if (seen.length > SEEN_MAX) {
        throw new Error(`${seen.length} authors are news: they come first, by tellSeen`);
      }
      return this.#write(seq, sec, { changes: each, vouches: i === 0 ? vouches : [], seen });
    });
  }

  /**
   * If more authors have advanced than one record's `seen` can list, writes empty records for the excess.
   * Returns their number. Call it before setting any value, because a value is stamped with the number of its
   * record.
   */
  tellSeen(seq: number, sec: number): number {
    let count = 0;
    for (let left = this.#newlySeen(); left.length > SEEN_MAX; left = left.slice(SEEN_MAX)) {
      if (count++ === 0) this.#moments.add(seq, sec);
      const seen = left.slice(0, SEEN_MAX);
      this.#write(seq, sec, { changes: new Map(), vouches: [], seen });
    }
    return count;
  }

  #write(
    seq: number,
    sec: number,
    what: Pick<Record, "changes" | "vouches" | "seen">,
  ): Entry {
    const { author, key } = this.#writer;
    const state = this.#authors.get(author);
    if (state === undefined) this.#sql.letIn.run(key.publicKey, Math.floor(sec));
    const record: Record = {
      ...what,
      author,
      number: (state?.number ?? 0) + 1,
      previous: state?.hash ?? new Uint8Array(HASH_BYTES),
      time: Math.max(0, Math.floor(sec)),
      ...state === undefined ? { key: key.publicKey } : {},
    };
    const hash = hashOf(record);
    const entry = this.#add(seq, { record, hash, signature: key.sign(hash) });
    this.#authors.wrote({ record, hash }, key.publicKey);
    this.#putAuthor(author);
    return entry;
  }

  /** Adds records from other replicas, in the given order. `authors` must have accepted them. */
  receive(seq: number, sec: number, records: readonly SignedRecord[]): Entry[] {
    this.#moments.add(seq, sec);
    const entries = records.map((record) => this.#add(seq, record));
    for (const { record } of records) {
      for (const key of record.vouches) this.#sql.letIn.run(key, Math.floor(sec));
    }
    for (const author of new Set(records.map(({ record }) => record.author))) this.#putAuthor(author);
    return entries;
  }

  /** Admits a key without a record, so that only this replica and its clones know of it. */
  admitLocally(key: Uint8Array, sec: number): void {
    this.#sql.letIn.run(key, Math.floor(sec));
    this.#authors = readAuthors(this.#sql.authors, this.#sql.copies);
  }

  /** Replaces the record with this id. The caller must update the authors' state with `setAuthor`. */
  replace(id: number, signed: SignedRecord): void {
    this.#sql.replace.run(...columnsOf(signed), id);
    this.#sql.removeChanges.run(id);
    for (const [doc, bytes] of signed.record.changes) this.#sql.addChange.run(doc, id, bytes);
  }

  /**
   * Stores an author's state, or deletes it if undefined. This Journal's cache is then stale: continue with a
   * new one.
   */
  setAuthor(author: Author, state: AuthorState | undefined): void {
    if (state === undefined) {
      this.#sql.removeAuthor.run(authorBytes(author));
      return;
    }
    const { key, number, hash, seen } = state;
    this.#sql.putAuthor.run(authorBytes(author), key, number, hash, packSeen(seen));
  }

  /**
   * Catches up from a peer's state instead of from its records. For each author in `states`, takes over the
   * peer's head of the chain and deletes the local records. Then adds `records`, and admits `keys`. Local
   * records beyond the peer's version vector `numbers` get new ids after all those. Returns the id of the
   * last record that the peer has. No document may depend on the journal's changes at this point.
   */
  adopt(
    seq: number,
    sec: number,
    { states, keys, records, numbers }: {
      readonly states: ReadonlyMap<Author, AuthorState>;
      readonly keys: Iterable<Uint8Array>;
      readonly records: readonly SignedRecord[];
      readonly numbers: ReadonlyMap<Author, number>;
    },
  ): number {
    this.#moments.add(seq, sec);
    for (const key of keys) this.#sql.letIn.run(key, Math.floor(sec));
    for (const [author, state] of states) {
      this.#sql.removeChangesOf.run(authorBytes(author));
      this.#sql.removeOf.run(authorBytes(author));
      this.setAuthor(author, state);
    }
    const before = this.#lastId;
    for (const record of records) this.#add(seq, record);
    const last = this.#lastId;
    for (const [author] of this.#authors.entries()) {
      const after = [last, authorBytes(author), numbers.get(author) ?? 0, before] as const;
      this.#sql.moveChanges.run(...after);
      this.#sql.move.run(...after);
    }
    this.#sql.setLastId.run(this.#lastId = last + before);
    this.#sql.settle.run(this.#lastId, this.#lastId);
    this.#authors = readAuthors(this.#sql.authors, this.#sql.copies);
    this.#records = (this.#sql.count.get() as { records: number }).records;
    this.#bytes = (this.#sql.countBytes.get() as { bytes: number }).bytes;
    return last;
  }

  /** Records after number `id`, oldest first, at most `max`. */
  after(id: number, max: number): (SignedRecord & { readonly id: number })[] {
    return (this.#sql.after.all(id, max) as unknown as JournalRow[]).map((row) => this.#recordOf(row));
  }

  /** All records, in the order of their ids. */
  *all(): Generator<SignedRecord & { readonly id: number }> {
    for (let id = 0;;) {
      const page = this.after(id, PAGE);
      yield* page;
      if (page.length < PAGE) return;
      id = page[page.length - 1].id;
    }
  }

  /** An author's record, if it is in the journal. */
  record(author: Author, number: number): SignedRecord | undefined {
    const row = this.#sql.record.get(authorBytes(author), number) as unknown as JournalRow | undefined;
    return row && this.#recordOf(row);
  }

  /**
   * The hash of an author's record. It is always known for the latest one, and for others while they are
   * kept.
   */
  hashOf(author: Author, number: number): Uint8Array | undefined {
    const last = this.#authors.get(author);
    if (last?.number === number) return last.hash;
    const row = this.#sql.hashOf.get(authorBytes(author), number) as { hash: Uint8Array } | undefined;
    return row?.hash;
  }

  /** The highest id such that the version vector `upTo` covers every record up to it. */
  lastWithin(upTo: ReadonlyMap<Author, number>): number {
    let last = this.#lastId;
    for (const [author] of this.#authors.entries()) {
      const row = this.#sql.firstBeyond.get(authorBytes(author), upTo.get(author) ?? 0);
      if (row !== undefined) last = Math.min(last, Number(row.id) - 1);
    }
    return last;
  }

  /** The number of an author's oldest record that is still kept, if any. */
  oldest(author: Author): number | undefined {
    return (this.#sql.oldest.get(authorBytes(author)) as { number: number | null }).number ?? undefined;
  }

  /** The id of the last kept record that changed a document, or 0. */
  lastOf(doc: DocId): number {
    return (this.#sql.lastOf.get(doc) as { id: number | null }).id ?? 0;
  }

  /** Whether the journal has outgrown its bounds. */
  get isLong(): boolean {
    return this.#records > this.bounds.records || this.#bytes > this.bounds.bytes;
  }

  /** The id up to which records must be deleted to shrink the journal to half its bounds, or 0. */
  surplus(): number {
    const at = this.#sql.keptFrom.get(Math.ceil(this.bounds.records / 2)) as { id: number } | undefined;
    let last = at?.id ?? 0;
    let bytes = 0;
    const rows = this.#sql.bytesAfter.all(last) as { id: number; bytes: number }[];
    for (const row of rows) {
      bytes += row.bytes;
      if (bytes <= this.bounds.bytes / 2) continue;
      last = row.id;
      break;
    }
    return last;
  }

  /** Deletes at most `max` of the oldest records, up to id `last`. Returns whether more may remain. */
  shorten(last: number, max: number): boolean {
    const gone = this.#sql.first.all(last, max) as { id: number }[];
    for (const { id } of gone) {
      this.#bytes -= (this.#sql.bytesOf.get(id) as { bytes: number }).bytes;
      this.#sql.removeChanges.run(id);
      this.#sql.remove.run(id);
    }
    this.#records -= gone.length;
    return gone.length === max;
  }

  /** The entries of this replica's version vector that have advanced since its last record. */
  #newlySeen(): Seen[] {
    const state = this.#authors.get(this.#writer.author);
    return [...this.#authors.entries()].flatMap(([author, { number }]) =>
      author !== this.#writer.author && number > (state?.seen.get(author) ?? 0) ? [{ author, number }] : []
    );
  }

  #add(seq: number, signed: SignedRecord): Entry {
    const { changes } = signed.record;
    const id = ++this.#lastId;
    this.#sql.add.run(id, seq, ...columnsOf(signed));
    for (const [doc, bytes] of changes) {
      this.#sql.addChange.run(doc, id, bytes);
      this.#bytes += bytes.byteLength;
    }
    this.#records++;
    this.#sql.setLastId.run(id);
    return { id, changes };
  }

  #recordOf(row: JournalRow): SignedRecord & { readonly id: number } {
    const changes = this.#sql.changes.all(row.id) as { doc: DocId; bytes: Uint8Array }[];
    return { ...signedOf(row, changes), id: row.id };
  }

  #putAuthor(author: Author): void {
    this.setAuthor(author, this.#authors.get(author)!);
  }
}

function readAuthors(authors: StatementSync, copies: StatementSync): Authors {
  const rows = authors.all() as unknown as AuthorRow[];
  return new Authors(
    rows.map(({ author, key, number, hash, seen }) =>
      [authorOf(author), { key, number, hash, seen: unpackSeen(seen) }] as const
    ),
    (copies.all() as { key: Uint8Array }[]).map(({ key }) => key),
  );
}

interface AuthorRow {
  readonly author: Uint8Array;
  readonly key: Uint8Array;
  readonly number: number;
  readonly hash: Uint8Array;
  readonly seen: Uint8Array;
}

interface JournalRow {
  readonly id: number;
  readonly author: Uint8Array;
  readonly number: number;
  readonly previous: Uint8Array;
  readonly time: number;
  readonly key: Uint8Array | null;
  readonly vouches: Uint8Array;
  readonly seen: Uint8Array;
  readonly extensions: Uint8Array;
  readonly hash: Uint8Array;
  readonly signature: Uint8Array;
}

/** The columns of `JournalRow` after its id, in that order. */
function columnsOf({ record, hash, signature }: SignedRecord): SQLInputValue[] {
  const { author, number, previous, time, key = null, vouches, seen, extensions } = record;
  const keys = new Uint8Array(vouches.flatMap((each) => [...each]));
  const packedSeen = packSeen(new Map(seen.map((each) => [each.author, each.number])));
  const packed = [keys, packedSeen, packExtensions(extensions)];
  return [authorBytes(author), number, previous, time, key, ...packed, hash, signature];
}

function signedOf(row: JournalRow, changes: readonly { doc: DocId; bytes: Uint8Array }[]): SignedRecord {
  const { author, number, previous, time, key, vouches, seen, hash, signature } = row;
  const keys: Uint8Array[] = [];
  for (let at = 0; at < vouches.length; at += HASH_BYTES) keys.push(vouches.slice(at, at + HASH_BYTES));
  const extensions = unpackExtensions(row.extensions);
  return {
    record: {
      author: authorOf(author),
      number,
      previous,
      time,
      vouches: keys,
      ...key ? { key } : {},
      seen: Array.from(unpackSeen(seen), ([author, number]) => ({ author, number })),
      changes: new Map(changes.map(({ doc, bytes }) => [doc, bytes])),
      ...extensions ? { extensions } : {},
    },
    hash,
    signature,
  };
}

/** Yields an error for each fault in the journal, such as a wrong hash or signature, or a broken chain. */
export function* checkJournal(db: DatabaseSync): Generator<NineError> {
  const changesOf = db.prepare(SQL.changes);
  const authors = readAuthors(db.prepare(SQL.authors), db.prepare(SQL.copies));
  const heads = new Map<Author, { readonly number: number; readonly hash: string }>();
  const rows = db.prepare("SELECT * FROM journal ORDER BY id").iterate() as unknown as Iterable<JournalRow>;
  for (const row of rows) {
    const changes = changesOf.all(row.id) as { doc: DocId; bytes: Uint8Array }[];
    const wrong = (what: string) => new NineError("EIO", `Record ${row.id} of the journal: ${what}`);
    const signed = signedOf(row, changes);
    const { author, number, previous } = signed.record;
    if (hex(hashOf(signed.record)) !== hex(row.hash)) yield wrong("its hash does not match its contents");
    const key = authors.get(author)?.key;
    if (key === undefined) yield wrong(`its author ${author} is unknown`);
    else if (!verifySignature(key, signed.hash, signed.signature)) {
      yield wrong("its signature is not from its author");
    }
    const head = heads.get(author);
    if (head !== undefined && head.number + 1 !== number) {
      yield wrong(`it is number ${number} of its author, after number ${head.number}`);
    } else if (head !== undefined && head.hash !== hex(previous)) {
      yield wrong("it does not follow the record before it");
    }
    heads.set(author, { number, hash: hex(row.hash) });
  }
  for (const [author, { number, hash }] of authors.entries()) {
    const head = heads.get(author);
    if (head === undefined || head.number === number && head.hash === hex(hash)) continue;
    yield new NineError(
      "EIO",
      `The last record of author ${author} in the journal is ${head.number} instead of ${number}`,
    );
  }
  for (const { id } of db.prepare(SQL.orphans).iterate() as Iterable<{ id: number }>) {
    yield new NineError("EIO", `Record ${id} of the journal is missing, but its changes exist`);
  }
  for (const moment of db.prepare("SELECT seq, time, sum FROM moment").iterate()) {
    const { seq, time, sum } = moment as unknown as Moment;
    if (momentSum(seq, time) !== sum) {
      yield new NineError("EIO", `The time of record ${seq} of the journal does not match its checksum`);
    }
  }
}

function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

const SQL = {
  count: "SELECT count(*) AS records FROM journal",
  countBytes: "SELECT coalesce(sum(length(bytes)), 0) AS bytes FROM change",
  lastId: "SELECT value FROM meta WHERE key = 'lastRecord'",
  setLastId: "INSERT OR REPLACE INTO meta(key, value) VALUES('lastRecord', ?)",
  add:
    "INSERT INTO journal(id, seq, author, number, previous, time, key, vouches, seen, extensions, hash, signature) " +
    "VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
  replace:
    "UPDATE journal SET author = ?, number = ?, previous = ?, time = ?, key = ?, vouches = ?, seen = ?, " +
    "extensions = ?, hash = ?, signature = ? WHERE id = ?",
  addChange: "INSERT INTO change(doc, id, bytes) VALUES(?, ?, ?)",
  changes: "SELECT doc, bytes FROM change WHERE id = ?",
  after: "SELECT * FROM journal WHERE id > ? ORDER BY id LIMIT +?",
  record: "SELECT * FROM journal WHERE author = ? AND number = ?",
  hashOf: "SELECT hash FROM journal WHERE author = ? AND number = ?",
  firstBeyond: "SELECT id FROM journal WHERE author = ? AND number > ? ORDER BY number LIMIT 1",
  firstId: "SELECT min(id) AS id FROM journal",
  oldest: "SELECT min(number) AS number FROM journal WHERE author = ?",
  lastOf: "SELECT max(id) AS id FROM change WHERE doc = ?",
  keptFrom: "SELECT id FROM journal ORDER BY id DESC LIMIT 1 OFFSET +?",
  bytesAfter: "SELECT id, sum(length(bytes)) AS bytes FROM change WHERE id > ? GROUP BY id ORDER BY id DESC",
  bytesOf: "SELECT coalesce(sum(length(bytes)), 0) AS bytes FROM change WHERE id = ?",
  first: "SELECT id FROM journal WHERE id <= ? ORDER BY id LIMIT +?",
  remove: "DELETE FROM journal WHERE id = ?",
  removeChanges: "DELETE FROM change WHERE id = ?",
  letIn: "INSERT OR IGNORE INTO copy(key, since) VALUES(?, ?)",
  copies: "SELECT key FROM copy",
  orphans: "SELECT DISTINCT id FROM change WHERE id NOT IN (SELECT id FROM journal)",
  authors: "SELECT author, key, number, hash, seen FROM author",
  move: "UPDATE journal SET id = id + ? WHERE author = ? AND number > ? AND id <= ?",
  moveChanges:
    "UPDATE change SET id = id + ? WHERE id IN (SELECT id FROM journal WHERE author = ? AND number > ? AND id <= ?)",
  settle: "UPDATE extent SET root = ?, seq = ?, changes = 0",
  removeOf: "DELETE FROM journal WHERE author = ?",
  removeChangesOf: "DELETE FROM change WHERE id IN (SELECT id FROM journal WHERE author = ?)",
  removeAuthor: "DELETE FROM author WHERE author = ?",
  putAuthor: "INSERT OR REPLACE INTO author(author, key, number, hash, seen) VALUES(?, ?, ?, ?, ?)",
} as const;

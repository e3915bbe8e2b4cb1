import { decodeDescriptor, List } from "../chunks/mod.ts";
import { type Authors, packRecord, packSeen, type SignedRecord } from "../record/mod.ts";
import {
  type AbsentRows,
  type IndexWriter,
  onDemandName,
  type ReplicaRows,
  type StatementRow,
} from "../store/mod.ts";
import {
  isNewer,
  type Numbers,
  packStatement,
  type Page,
  type Piece,
  type Refused,
  type Self,
  sign,
  type Statement,
  type Stored,
  type SyncStore,
  unpackStatement,
} from "../sync/mod.ts";
import { type Author, authorBytes, compareBytes } from "../tree/mod.ts";
import type { Rights } from "../volume/mod.ts";
import { STATEMENT_SEC } from "../volume/for_worker.ts";
import { EXCHANGE_FORMAT } from "./exchange_format.ts";
import { keyToAdmit, whyRefused } from "./rights.ts";
import type { ContentWriter, FetchedChunks, FolderChunks } from "../contents/mod.ts";
import { type DocumentManager, numbersOf } from "../directories/mod.ts";
import type { ArrivingContents } from "./arriving_contents.ts";
import { damagedPieces } from "./damaged_chunks.ts";
import type { PutOffContents } from "./put_off_contents.ts";
import { STORED_BYTES_MAX } from "../store/thin_rows.ts";

/** An estimate of a record's size in the database. */
const RECORD_ROWS_BYTES = 1024;
/** How many journal rows one query reads. */
const RECORDS_AT_ONCE = 64;
/** The most damaged chunks that one exchange requests. */
const DAMAGED_MAX = 4096;
/**
 * Only this many of a key's newest statements are kept. An honest replica changes its author only a few times
 * in its life, after its home was copied or restored.
 */
const STATEMENTS_OF_KEY = 16;
/** The link is idle between two sessions, so those that fill a first copy are long. Other changes wait meanwhile. */
const FIRST_COPY_SESSION_MS = 30_000;

/** The parts of a replica that outlast an exchange. */
export interface ReplicaParts {
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly copies: ReplicaRows;
  readonly absent: AbsentRows;
  readonly fetched: FetchedChunks;
  readonly folderChunks: FolderChunks;
  /** Which members may write. */
  rights(): Rights | undefined;
  /** Seconds since 1970. */
  nowSec(): number;
  /** Runs a small write in a transaction of its own. */
  write(act: () => void): void;
}

export interface ReplicaStoreOptions extends ReplicaParts {
  readonly documents: DocumentManager;
  /** The member at the other end, if the connection has authenticated one. */
  readonly peer?: string;
  /** This replica's display name. */
  readonly name: string;
  /** Whether to scan for damaged chunks. */
  readonly heals: boolean;
  /** `statements` leaves out those of other replicas. */
  readonly isBrief?: boolean;
  /** Fetch contents only when they are read, unless a merge needs them. */
  readonly isOnDemand: boolean;
  /** Large contents are left to the thin folders, which fetch them as they write their files. */
  readonly isThin?: boolean;
  /** The peer cannot be asked after this exchange, as with `lux9 sync`. So a thin volume takes large contents now. */
  readonly fetchesLarge?: boolean;
  /** Large contents may follow their records. */
  readonly yields?: boolean;
  /** Missing contents are requested file by file. */
  readonly isOrdered?: boolean;
  readonly putOff: PutOffContents;
  readonly arriving: ArrivingContents;
  /** Called with the key of a writer's replica whose records wait for its admission. */
  onUnadmitted?(key: Uint8Array): void;
  /** Makes all commits durable. */
  durable(): void;
  take(records: readonly SignedRecord[], absent: readonly Stored[]): Promise<readonly Refused[]>;
}

/** Implements SyncStore on a volume's database and packs, for one exchange. */
export class ReplicaStore implements SyncStore, Disposable {
  readonly self: Self;
  readonly nowMs: (() => number) | undefined;
  readonly stepClockMs: (() => number) | undefined;
  readonly repairMs: number | undefined;
  readonly #options: ReplicaStoreOptions;
  /** The ids of stored chunks that are damaged. */
  readonly #damaged = new Set<string>();

  constructor(options: ReplicaStoreOptions) {
    this.#options = options;
    const { index, documents, name, isOnDemand, peer } = options;
    if (peer !== undefined) this.stepClockMs = () => performance.now();
    const isFirstCopy = peer !== undefined && options.arriving.isActive;
    if (isFirstCopy) this.repairMs = FIRST_COPY_SESSION_MS;
    if ((options.yields || isFirstCopy) && !options.heals && !isOnDemand) {
      this.nowMs = () => performance.now();
    }
    this.self = {
      volume: new TextEncoder().encode(String(index.meta("volume"))),
      format: EXCHANGE_FORMAT,
      author: documents.author,
      key: documents.key.publicKey,
      name: isOnDemand && peer === undefined ? onDemandName(name) : name,
    };
  }

  authors(): Authors {
    const { durable, documents } = this.#options;
    durable();
    return documents.journal.authors;
  }

  hashOf(author: Author, number: number): Uint8Array | undefined {
    return this.#options.documents.journal.hashOf(author, number);
  }

  /** A record also counts as gone if it is still in the journal, but trimming has relied on it. */
  gone(after: Numbers): { readonly author: Author; readonly number: number } | undefined {
    const { journal } = this.#options.documents;
    for (const [author, { number }] of journal.authors.entries()) {
      const has = after.get(author) ?? 0;
      if (has >= number) continue;
      const oldest = journal.oldest(author);
      if (oldest === undefined || oldest > has + 1) return { author, number: has + 1 };
    }
    const within = journal.lastWithin(after);
    if (within >= this.#options.documents.compaction.trimmed) return;
    const { author } = journal.after(within, 1)[0].record;
    return { author, number: (after.get(author) ?? 0) + 1 };
  }

  records(after: Numbers, start: number, bytesMax: number): Page {
    const { journal } = this.#options.documents;
    const records: { author: Author; number: number; bytes: Uint8Array }[] = [];
    let bytesLeft = bytesMax;
    for (let id = start;;) {
      const rows = journal.after(id, RECORDS_AT_ONCE);
      for (const row of rows) {
        const { author, number } = row.record;
        if (number > (after.get(author) ?? 0)) {
          const bytes = packRecord(row);
          if (records.length > 0 && bytes.length > bytesLeft) return { records, next: id };
          records.push({ author, number, bytes });
          bytesLeft -= bytes.length;
        }
        id = row.id;
      }
      if (rows.length < RECORDS_AT_ONCE) return { records, next: undefined };
      if (bytesLeft <= 0) return { records, next: id };
    }
  }

  refuses(record: SignedRecord, authors: Authors): string | undefined {
    const { rights, peer, onUnadmitted } = this.#options;
    const reason = whyRefused(record, authors, rights(), peer);
    const key = reason === undefined && keyToAdmit(record, authors, rights(), peer);
    if (key) onUnadmitted?.(key);
    return reason;
  }

  async take(
    records: readonly SignedRecord[],
    absent: readonly Stored[],
    { hasMore = false } = {},
  ): Promise<readonly Refused[]> {
    try {
      if (records.length > 0) this.#options.contents.admitFetched(records.length * RECORD_ROWS_BYTES);
      return await this.#options.take(records, absent);
    } finally {
      if (!hasMore) this.#options.fetched.release(this);
    }
  }

  pieceOf({ size, descriptor }: Pick<Stored, "size" | "descriptor">): Piece | undefined {
    if (descriptor.length === 0) return undefined;
    try {
      const { id, depth, size: told } = decodeDescriptor(descriptor);
      return id === undefined || told !== size ? undefined : { id, depth, size };
    } catch {
      return undefined;
    }
  }

  putsOff({ isNeeded, size }: Stored): boolean {
    const { isOnDemand, isThin = false, fetchesLarge } = this.#options;
    return isOnDemand && !isNeeded || isThin && !fetchesLarge && size > STORED_BYTES_MAX;
  }

  hasChunk(id: Uint8Array): boolean {
    const { fetched, contents } = this.#options;
    const isHere = fetched.isPending(id) ||
      !this.#damaged.has(id.toHex()) && contents.store.index.find(id) !== undefined;
    if (!isHere) return false;
    // Protect the chunk from collection: it will not be requested, and nothing may refer to it until the
    // records are applied.
    fetched.spare(id, this);
    return true;
  }

  piecesOf({ id, depth, size }: Piece): Piece[] {
    const { fetched, contents } = this.#options;
    const bytes = fetched.pending(id);
    return (bytes ? new List(bytes, size) : contents.reader.list(id, size).list).parts(depth);
  }

  chunk(id: Uint8Array, room?: Uint8Array): Uint8Array | undefined {
    return this.#options.contents.chunk(id, room) ?? this.#options.folderChunks.chunk(id);
  }

  putChunk(id: Uint8Array, bytes: Uint8Array): boolean {
    const isIt = this.#options.fetched.put(id, bytes, this);
    if (isIt) this.#damaged.delete(id.toHex());
    return isIt;
  }

  *lacking(): Generator<Piece> {
    const { absent, heals, isOnDemand, arriving, isThin, fetchesLarge } = this.#options;
    // In a thin volume, old versions of large files would fill the space that the user has freed by deleting them.
    const withLater = !isOnDemand && !isThin;
    if (heals) {
      this.#damaged.clear();
      for (const piece of damagedPieces(this.#options, DAMAGED_MAX)) {
        this.#damaged.add(piece.id.toHex());
        yield piece;
      }
    }
    const ordered = this.nowMs ? this.#options.putOff.take(this, arriving.isActive) : [];
    if (ordered === undefined) return;
    if (arriving.isActive && !isOnDemand) yield* arriving.incomplete();
    if (!isThin) yield* ordered;
    for (const { content } of isThin && fetchesLarge && !isOnDemand ? absent.filesAfter(0) : []) {
      yield* this.#options.contents.reader.lacking(decodeDescriptor(content));
    }
    for (const content of this.#options.isOrdered ? absent.contentsIfMany(withLater) : []) {
      for (const piece of this.#options.contents.reader.lacking(decodeDescriptor(content))) {
        if (withLater || absent.isWanted(piece.id)) yield piece;
      }
    }
    // Includes chunks that arrived for a cancelled read. They are not requested again, but are entered with
    // the rest.
    yield* absent.all(withLater);
  }

  /** Releases the chunks that were protected for this exchange. */
  [Symbol.dispose](): void {
    this.#options.putOff.release(this);
    this.#options.fetched.release(this);
  }

  async healed(): Promise<number> {
    const left = this.#damaged.size;
    this.#damaged.clear();
    await this.take([], []);
    return left;
  }

  statements(): Statement[] {
    const { copies, documents, write, durable, isBrief } = this.#options;
    // A statement promises that its records are durable.
    durable();
    const self = authorBytes(documents.author);
    const stored = copies.statements()
      .filter(({ slot, author }) => slot === 0 && (!isBrief || compareBytes(author, self) === 0))
      .map(({ bytes, heard }) => ({ heard, said: unpackStatement(bytes) }));
    const last = stored.find(({ said }) => said.author === documents.author);
    const own = last?.said;
    const numbers = numbersOf(documents.journal.authors);
    const now = this.#options.nowSec();
    const isSame = own !== undefined && own.numbers.size === numbers.size &&
      [...numbers].every(([author, number]) => own.numbers.get(author) === number);
    const others = stored.filter(({ said }) => said.author !== documents.author);
    // Of two statements with equal vectors the later wins, so the time must grow even if the clock was set
    // back.
    const time = isSame ? Math.max(now, own.time + 1) : now;
    const isFresh = last !== undefined && last.heard <= now && now < last.heard + STATEMENT_SEC;
    const said = own !== undefined && isSame && isFresh
      ? own
      : sign({ author: documents.author, numbers, time }, documents.key);
    if (said !== own) {
      write(() => copies.putStatement(rowOf(said, now)));
    }
    return [said, ...others.map(({ said }) => said)];
  }

  foundLoss({ time }: Statement): void {
    const { index, write, nowSec } = this.#options;
    // Yielding a branch also takes records away, and a rollback is noted only once.
    const isExplained = ["yielded", "rolledBack"].some((key) => time <= Number(index.meta(key) ?? -1));
    if (!isExplained) write(() => index.setMeta("rolledBack", Math.ceil(nowSec())));
  }

  /** All go into one transaction: each is synced, and a change renews the statement of every replica. */
  learn(...statements: readonly Statement[]): void {
    const { copies, documents, write } = this.#options;
    let rows = copies.statements();
    const steps: (() => void)[] = [];
    for (const statement of statements) {
      if (statement.author === documents.author || !copies.has(statement.key)) continue;
      const row = rowOf(statement, this.#options.nowSec());
      const newest = rows.find(({ slot, author }) => slot === 0 && compareBytes(author, row.author) === 0);
      const said = newest && unpackStatement(newest.bytes);
      if (said && (compareBytes(said.key, statement.key) !== 0 || !isNewer(statement, said))) continue;
      // Keep the previous statement: it counts until all records that the speaker had written by the new one
      // are here.
      const here = documents.journal.authors.get(statement.author)?.number ?? 0;
      const counts = said !== undefined && (said.numbers.get(said.author) ?? 0) <= here;
      const oldest = newest ? undefined : this.#oldestOver(rows, statement.key);
      if (oldest && isBefore(row, oldest)) continue;
      rows = [...rows.filter((each) => each !== newest && each !== oldest), row];
      steps.push(() => {
        if (oldest) copies.removeStatements(oldest.author);
        if (newest && counts) copies.putStatement({ ...newest, slot: 1 });
        copies.putStatement(row);
      });
    }
    if (steps.length === 0) return;
    write(() => steps.forEach((step) => step()));
    documents.compaction.heard();
  }

  /** The statement to evict if this key already has the most that are kept. */
  #oldestOver(rows: readonly StatementRow[], key: Uint8Array): StatementRow | undefined {
    const own = authorBytes(this.#options.documents.author);
    const ofKey = rows.filter((row) => row.slot === 0 && compareBytes(row.key, key) === 0);
    if (ofKey.length < STATEMENTS_OF_KEY) return undefined;
    return ofKey.filter(({ author }) => compareBytes(author, own) !== 0)
      .reduce((oldest, row) => isBefore(row, oldest) ? row : oldest);
  }

  met({ key, name }: Pick<Self, "key" | "name">): void {
    const { copies, write } = this.#options;
    if (!copies.has(key) || copies.name(key) === name) return;
    write(() => copies.setName(key, name));
  }
}

function rowOf(said: Statement, heard: number): StatementRow {
  const { author, key, time, numbers } = said;
  return {
    author: authorBytes(author),
    slot: 0,
    bytes: packStatement(said),
    key,
    time,
    heard,
    numbers: packSeen(numbers),
  };
}

/** A total order, so that all replicas keep the same statements. */
function isBefore(
  a: Pick<StatementRow, "author" | "time">,
  b: Pick<StatementRow, "author" | "time">,
): boolean {
  return a.time < b.time || a.time === b.time && compareBytes(a.author, b.author) < 0;
}

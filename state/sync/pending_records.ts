import { type SignedRecord, verifySignature } from "../record/mod.ts";
import { compareBytes } from "../tree/mod.ts";
import type { Checked } from "./record_check.ts";
import { contentsIn } from "./chunks/contents.ts";
import { Fetching } from "./chunks/fetching.ts";
import type { Piece, Stored, SyncStore } from "./protocol/sync_store.ts";

/** How many missing chunks are fetched in one round, each with its children. */
const LACKING_AT_ONCE = 4096;
/** Larger contents may follow their records. See `SyncStore.nowMs`. */
const LARGE_BYTES = 16 * 1024 * 1024;

/**
 * A batch of records that waits for its chunks. A batch without records repairs missing or damaged chunks.
 */
export interface PendingRecords {
  readonly records: readonly SignedRecord[];
  readonly contents: readonly Stored[];
  /** Contents left to be fetched on demand. */
  readonly later: readonly Stored[];
  readonly fetching: Fetching;
}

/** Plans the fetching for validated records. */
export function pendingRecordsOf(store: SyncStore, good: Checked["good"]): PendingRecords {
  const named = contentsIn(good.map(({ incoming }) => incoming.changes));
  const later = named.filter((content) => store.putsOff?.(content));
  const contents = later.length === 0 ? named : named.filter((content) => !store.putsOff?.(content));
  const roots = contents.map((content) => store.pieceOf(content));
  return {
    records: good.map(({ signed }) => signed),
    ...{ contents, later },
    fetching: new Fetching(store, roots, ({ size }) => size > LARGE_BYTES),
  };
}

/** The contents that are still incomplete after the peer has sent all it has. */
export function absentIn({ contents, fetching }: PendingRecords): Stored[] {
  return contents.filter((_, i) => fetching.absent.has(i));
}

/** Splits the current tree's missing and damaged chunks into repair batches. */
export class RepairBatches {
  readonly #store: SyncStore;
  #left: Iterator<Piece> | undefined;

  constructor(store: SyncStore) {
    this.#store = store;
    this.#left = store.lacking()[Symbol.iterator]();
  }

  next(): PendingRecords | undefined {
    const pieces: Piece[] = [];
    while (this.#left && pieces.length < LACKING_AT_ONCE) {
      const { done, value } = this.#left.next();
      if (done) this.#left = undefined;
      else pieces.push(value);
    }
    if (pieces.length === 0) return undefined;
    return { records: [], contents: [], later: [], fetching: new Fetching(this.#store, pieces, () => true) };
  }
}

/**
 * Finds a record in the batch that this replica wrote but does not have, which shows that it was restored
 * from a backup.
 */
export function lostOwnRecord(store: SyncStore, batch: readonly SignedRecord[]): SignedRecord | undefined {
  const { author, key } = store.self;
  const head = store.authors().get(author);
  const found = batch.find(({ record }) => record.author === author && record.number > (head?.number ?? 0));
  if (!found || !verifySignature(key, found.hash, found.signature)) return undefined;
  // If both sides continued from the same record, it is handled as a fork.
  const isFork = head && found.record.number === head.number + 1 &&
    compareBytes(found.record.previous, head.hash) !== 0;
  return isFork ? undefined : found;
}

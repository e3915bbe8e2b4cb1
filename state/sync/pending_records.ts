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
 * The complete part of a batch is committed once this much has arrived, so that one photo does not wait for fifty. It is
 * just below the amount at which `FetchedChunks` commits by itself.
 */
const STEP_BYTES = 60 * 1024 * 1024;
/** With `SyncStore.stepClockMs`, also after this time. Each commit costs syncs of the disk. */
const STEP_MS = 500;

/** Records to apply in one transaction, with those of their contents that are not here. */
export interface BatchStep {
  readonly records: readonly SignedRecord[];
  /** Contents that are still incomplete after the peer has sent all it has. */
  readonly absent: readonly Stored[];
  /** Contents left to be fetched on demand. */
  readonly later: readonly Stored[];
}

/**
 * A batch of records that waits for its chunks. A batch without records repairs missing or damaged chunks. It is
 * committed in steps, while the chunks of its later records stay requested, so the link is not idle between steps.
 */
export class PendingRecords {
  readonly fetching: Fetching;
  readonly #store: SyncStore;
  readonly #records: readonly SignedRecord[];
  readonly #contents: readonly Stored[];
  /** For each record, how many of the contents it and the records before it need. */
  readonly #needs: number[] = [];
  #handedOut = 0;
  #lastStep: { readonly bytes: number; readonly ms: number };

  /** `good` are validated records. A repair has none, and brings its own fetching. */
  constructor(store: SyncStore, good: Checked["good"], repair?: Fetching) {
    this.#store = store;
    this.#records = good.map(({ signed }) => signed);
    this.#contents = contentsIn(
      good.map(({ incoming }) => incoming.changes),
      (count) => this.#needs.push(count),
    );
    const roots = this.#contents.map((content) =>
      store.putsOff?.(content) ? undefined : store.pieceOf(content)
    );
    this.fetching = repair ?? new Fetching(store, roots, ({ size }) => size > LARGE_BYTES);
    this.#lastStep = { bytes: 0, ms: store.stepClockMs?.() ?? 0 };
  }

  /** While chunks still arrive: the records whose contents are complete, if it is time to commit them. */
  dueStep(): BatchStep | undefined {
    const now = { bytes: this.fetching.arrivedBytes, ms: this.#store.stepClockMs?.() ?? 0 };
    const newBytes = now.bytes - this.#lastStep.bytes;
    const isDue = newBytes >= STEP_BYTES || newBytes > 0 && now.ms - this.#lastStep.ms >= STEP_MS;
    if (!isDue) return undefined;
    const { firstUnfinished } = this.fetching;
    const end = this.#needs.findLastIndex((count) => count <= firstUnfinished) + 1;
    // Only a synced folder, whose store has `nowMs`, gains from seeing a repair in steps.
    const hasNews = this.#records.length > 0 ? end > this.#handedOut : this.#store.nowMs !== undefined;
    return hasNews ? this.#stepTo(end) : undefined;
  }

  /** Call when a step is committed. The time counts from here, so that commits cannot take all of it on a slow disk. */
  committed(): void {
    this.#lastStep = { bytes: this.fetching.arrivedBytes, ms: this.#store.stepClockMs?.() ?? 0 };
  }

  /** The remaining records, once the fetching is through. */
  lastStep(): BatchStep {
    return this.#stepTo(this.#records.length);
  }

  #stepTo(end: number): BatchStep {
    const first = this.#needs[this.#handedOut - 1] ?? 0;
    const contents = this.#contents.slice(first, this.#needs[end - 1]);
    const records = this.#records.slice(this.#handedOut, end);
    this.#handedOut = end;
    return {
      records,
      absent: contents.filter((_, i) => this.fetching.absent.has(first + i)),
      later: contents.filter((content) => this.#store.putsOff?.(content)),
    };
  }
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
    const fetching = new Fetching(this.#store, pieces, () => true, this.#store.repairMs);
    return new PendingRecords(this.#store, [], fetching);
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

import type { DatabaseSync } from "node:sqlite";
import type { Disk } from "../disk/mod.ts";
import type { DatabaseGuard } from "../guard/mod.ts";
import { type IndexWriter, mayBeBehind, type ReplicaRows } from "../store/mod.ts";
import type { Protection, Question, Reports, Retention } from "../volume/mod.ts";
import type { DocumentManager } from "../directories/mod.ts";
import type { Checkpoints, Transactions } from "../apply/mod.ts";
import { type Collector, FreePages } from "../collect/mod.ts";
import type { FetchedChunks } from "../contents/mod.ts";

/** The approximate growth of the WAL per step of tidying. */
const TIDY_BYTES = 1024 * 1024;

export interface CollectionResult {
  /** The packs that have space to free. */
  packs: number[];
  /** The damage that was found. */
  problems: string[];
  /** Whether a full disk left work for another round. */
  isMore: boolean;
}

export interface GarbageCollectionOptions {
  readonly disk: Pick<Disk, "room">;
  readonly db: DatabaseSync;
  readonly guard: DatabaseGuard;
  readonly index: Pick<IndexWriter, "seq">;
  readonly copies: Pick<ReplicaRows, "noteNow">;
  readonly fetched: Pick<FetchedChunks, "flush">;
  readonly checkpoints: Pick<Checkpoints, "note" | "isComplete">;
  readonly collector: Collector;
  readonly transactions: Transactions;
  /** The current documents. They are replaced when the replica changes its author. */
  documents(): Pick<DocumentManager, "compaction">;
  /** The number of the last applied operation. */
  applied(): number;
  nowSec(): number;
  checkpoint(): void;
}

/**
 * Frees the space that a volume no longer needs: old history, unused chunks, and free pages of the database.
 * It runs the steps of `../collect` in an order that is safe against a crash.
 */
export class GarbageCollection {
  readonly #options: GarbageCollectionOptions;
  readonly #freePages: FreePages;

  constructor(options: GarbageCollectionOptions) {
    this.#options = options;
    this.#freePages = new FreePages(options.db, options.guard);
  }

  /**
   * Thins out history and compacts packs. `removePacks` then frees the space.
   */
  collect(
    retention: Retention,
    purged?: readonly string[],
    protection?: Protection,
  ): CollectionResult {
    const { disk, db, guard, copies, collector, transactions, documents } = this.#options;
    guard.recordCheckpoint();
    const problems: string[] = [];
    const nowSec = this.#options.nowSec();
    collector.beginRound(disk.room?.().available);
    if (purged !== undefined) collector.purge(purged);
    if (!collector.isMore) collector.dropParts();
    if (!collector.isMore) collector.thin(retention, nowSec, protection);
    if (!mayBeBehind(db, nowSec)) transactions.write(() => copies.noteNow(nowSec));
    const packs = collector.move((reason) => problems.push(reason));
    const { isMore } = collector;
    if (!isMore) {
      documents().compaction.collect();
      this.#freePages.collected();
    }
    return { packs, problems, isMore };
  }

  /**
   * Frees the space in packs that are no longer read, and returns whether all of it is free. If the
   * checkpoint is incomplete, the database file still refers to the chunks, and they wait for the next
   * collection.
   */
  removePacks(packs: readonly number[]): boolean {
    const { fetched, checkpoints, collector, checkpoint } = this.#options;
    // A fetched chunk is in a pack before it has a row, and must not be taken for garbage.
    fetched.flush();
    checkpoint();
    return checkpoints.isComplete && collector.free(packs);
  }

  /**
   * Runs one step of compacting the documents and the journal, in a transaction of its own. Unless `isIdle`,
   * only urgent steps run. Returns whether there was a step to run. Snapshots and history are not affected.
   */
  tidy(isIdle: boolean): boolean {
    const { index, checkpoints, transactions, documents, applied, nowSec } = this.#options;
    if (documents().compaction.isDue(isIdle)) {
      transactions.record(() => {
        documents().compaction.step(index.seq, nowSec());
        return applied();
      });
    } else if (!isIdle || !this.#freePages.release()) return false;
    checkpoints.note(TIDY_BYTES, 0);
    return true;
  }

  /** Reports a path's disk usage, the effect of purging it, or the incomplete snapshots. */
  report(question: Question): Reports[keyof Reports] {
    return this.#options.collector.report(question);
  }
}

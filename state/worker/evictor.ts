import type { DatabaseSync } from "node:sqlite";
import type { DatabaseGuard } from "../guard/mod.ts";
import type { ChunkRowsWriter, IndexWriter } from "../store/mod.ts";
import type { EvictionStep } from "../volume/mod.ts";
import type { Transactions } from "../apply/mod.ts";
import { CacheEviction, type Collector } from "../collect/mod.ts";
import type { ContentWriter, FetchedChunks } from "../contents/mod.ts";
import { Eviction } from "../copies/mod.ts";
import type { CollectionResult } from "./garbage_collection.ts";

export interface EvictorOptions {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly chunks: ChunkRowsWriter;
  readonly contents: Pick<ContentWriter, "reader">;
  readonly fetched: Pick<FetchedChunks, "flush" | "spared">;
  readonly guard: Pick<DatabaseGuard, "recordCheckpoint">;
  readonly collector: Pick<Collector, "compact">;
  readonly transactions: Pick<Transactions, "write">;
  /** Moves all writes from the log into packs. Throws ENOSPC if there is no room. */
  settleAll(): void;
  makeDurable(): void;
}

/**
 * Drops file contents that the replica can fetch again: either all that are older than a record (`evicting`),
 * or in rounds, as much as a bounded cache needs (`beginRound`, `evict`, `compact`).
 */
export class Evictor {
  readonly #options: EvictorOptions;
  /** The round of eviction that runs. */
  round: CacheEviction | undefined;

  constructor(options: EvictorOptions) {
    this.#options = options;
  }

  /**
   * Begins to evict the contents of files that have not changed since record `seq`. Each call of the result
   * runs one step, and returns whether more remain.
   */
  evicting(seq: number): () => boolean {
    const { db, chunks, contents, transactions, settleAll, makeDurable } = this.#options;
    const eviction = new Eviction(db, chunks, contents.reader, seq);
    return () => {
      // Settling needs the contents around the writes, so settle before evicting.
      settleAll();
      let isLeft = false;
      transactions.write(() => void (isLeft = eviction.step()));
      makeDurable();
      return isLeft;
    };
  }

  beginRound(step: Extract<EvictionStep, { do: "count" }>): CacheEviction {
    const { db, index, chunks, contents, fetched } = this.#options;
    fetched.flush();
    return this.round = new CacheEviction({
      ...step,
      db,
      index,
      chunks,
      reader: contents.reader,
    });
  }

  /** Evicts chunks that the round has offered, and returns their bytes. Local changes must be blocked. */
  evict(ids: readonly Uint8Array[]): number {
    const { contents, fetched, transactions, makeDurable } = this.#options;
    let bytes = 0;
    transactions.write(() => void (bytes = this.round?.evict(ids, fetched.spared()) ?? 0));
    contents.reader.forgetPlaces();
    makeDurable();
    return bytes;
  }

  /** Ends the round, and compacts the packs that it has evicted from. */
  compact(): CollectionResult {
    const { guard, collector } = this.#options;
    this.round = undefined;
    guard.recordCheckpoint();
    const problems: string[] = [];
    return { packs: collector.compact((reason) => problems.push(reason)), problems, isMore: false };
  }
}

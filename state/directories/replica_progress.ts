import type { Authors, CopyKey } from "../record/mod.ts";
import type { Journal, ReplicaRows } from "../store/mod.ts";
import { acknowledged, type Statement, unpackStatement } from "../sync/mod.ts";
import type { Author } from "../tree/mod.ts";

export interface ReplicaProgressOptions {
  readonly copies: ReplicaRows;
  readonly journal: Journal;
  /** The author that this replica writes as. */
  readonly author: Author;
  readonly key: CopyKey;
  /** A replica that is silent for this long is no longer waited for. */
  readonly retentionSec: number;
  /** Seconds since 1970. */
  nowSec(): number;
  /**
   * The time as far as the clock can be trusted. It decides whether a replica has been silent for too long.
   */
  believedSec(): number;
}

/** The other replicas' progress, as ids in this replica's journal. */
export interface Passed {
  /** Every replica that is waited for has all records up to this one, so they may be pruned. */
  readonly records: number;
  /**
   * The same, but counting silent replicas too. Trimming uses this, since a long-absent replica may have
   * written to a file whose removal it has not seen. If records that it lacks were pruned, it must rejoin
   * when it returns. Until then, everything needed to revive the file stays.
   */
  readonly dead: number;
}

/** Computes from the replicas' statements which records may be pruned and which tombstones trimmed. */
export class ReplicaProgress {
  #options: ReplicaProgressOptions;
  #passed: Passed | undefined;
  /** The journal's last id when `#passed` was computed. */
  #lastId = -1;

  constructor(options: ReplicaProgressOptions) {
    this.#options = options;
  }

  /** Drops the cached result. Call it when a statement arrives or time has passed. */
  heard(): void {
    this.#passed = undefined;
  }

  retain(retentionSec: number): void {
    this.#options = { ...this.#options, retentionSec };
    this.heard();
  }

  get hasOthers(): boolean {
    return this.#options.copies.all().length > 1;
  }

  get passed(): Passed {
    const { journal } = this.#options;
    if (this.#passed === undefined || this.#lastId !== journal.lastId) {
      this.#passed = this.#find();
      this.#lastId = journal.lastId;
    }
    return this.#passed;
  }

  #find(): Passed {
    const { copies, journal, author, key, retentionSec } = this.#options;
    const here = numbersOf(journal.authors);
    const nowSec = this.#options.nowSec();
    // This replica's own statement needs no signature here.
    const own: Statement = {
      key: key.publicKey,
      author,
      numbers: here,
      time: nowSec,
      signature: new Uint8Array(),
    };
    const others = copies.statements().map(({ bytes, heard }) => ({ ...unpackStatement(bytes), time: heard }))
      .filter((said) => said.author !== author);
    const within = (retentionSec: number) => {
      const asOf = (nowSec: number) =>
        acknowledged({
          copies: copies.all().map(({ key, since }) => ({ key, sinceSec: since })),
          statements: [own, ...others],
          here,
          nowSec,
          retentionSec,
        });
      const found = asOf(nowSec);
      return journal.lastWithin((found.leftOut.length > 0 ? asOf(this.#options.believedSec()) : found).upTo);
    };
    return { records: within(retentionSec), dead: within(Infinity) };
  }
}

/** This replica's version vector. */
export function numbersOf(authors: Authors): Map<Author, number> {
  return new Map(Array.from(authors.entries(), ([author, { number }]) => [author, number]));
}

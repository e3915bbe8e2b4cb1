import { NineError, reasonOf, type Tree } from "../../9p/mod.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { joinPath } from "../../os/mod.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { Crawler } from "./crawler.ts";
import type { Changes, Progress } from "./messages.ts";
import { type SearchIndex, State } from "./search_index.ts";

const COMMIT_MS = 1000;
/** How long a search waits for the index to catch up. */
const SETTLE_MS = 1000;
/** A search does not wait behind work that has taken this long already. */
const LONG_MS = 3000;
/** How often a search has the crawler's uncertain paths looked at. */
const UNCERTAIN_MS = 60_000;
/** No event tells that contents have arrived. A search looks again after this time for each absent file. */
const ABSENT_MS = 20;
/** The index leaves this much of the disk to the user's files. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;

/** Work that is under way. It never rejects. */
interface Job {
  readonly beganMs: number;
  readonly done: Promise<void>;
}

/** Queues changed paths for the crawler. Documents have a queue of their own, so that a slow translator delays no other file. */
export class Indexer {
  readonly #crawler: Crawler;
  /** Paths to update, and whether all below them must be compared too. */
  #queue = new Map<string, boolean>();
  #round: Job | undefined;
  #documents: Job | undefined;
  #lastError: string | undefined;
  #committedMs = 0;
  #absentDueMs = 0;
  #uncertainMs = performance.now();

  /** `onFault` gets the errors that the Worker cannot go on after. */
  constructor(
    tree: Tree,
    readonly index: SearchIndex,
    readonly folder: string,
    readonly onFault: (thrown: unknown) => void,
  ) {
    this.#crawler = new Crawler(tree, index, () => this.#commitIfDue());
    for (const { path } of index.unread()) this.#mark(path, false);
  }

  get progress(): Progress {
    return { complete: !this.#round && !this.#documents && !this.#lastError, trouble: this.#lastError };
  }

  take({ places, paths, names }: Changes): void {
    this.#crawler.places = places;
    for (const [path, isDeep] of paths) this.#mark(path, isDeep);
    for (const { dir, name, isNew } of names) {
      for (const path of this.#crawler.watchedPaths(dir)) this.#mark(joinPath(path, name), isNew);
    }
    this.#start();
  }

  /** Waits a moment for the changes that were taken until now. Later ones do not count against `complete`. */
  async settle(): Promise<Progress> {
    this.#lastError = undefined;
    if (!this.#round && performance.now() - this.#uncertainMs > UNCERTAIN_MS) {
      for (const path of this.#crawler.uncertain) this.#mark(path, true);
      this.#crawler.uncertain.clear();
      this.#uncertainMs = performance.now();
    }
    if (!this.#round && performance.now() > this.#absentDueMs) {
      const { count, rows } = this.index.inState(State.ABSENT, ["/"]);
      for (const { path } of rows) this.#mark(path, false);
      this.#absentDueMs = performance.now() + count * ABSENT_MS;
    }
    this.#start();
    const isLong = (job?: Job) => job !== undefined && performance.now() - job.beganMs > LONG_MS;
    const caughtUp = async () => {
      const hasQueue = this.#queue.size > 0;
      await this.#round?.done;
      if (hasQueue) await this.#round?.done;
      if (isLong(this.#documents)) return false;
      await this.#documents?.done;
      return true;
    };
    const isDone = !isLong(this.#round) && await within(SETTLE_MS, caughtUp());
    return { complete: isDone === true && !this.#lastError, trouble: this.#lastError };
  }

  #mark(path: string, isDeep: boolean): void {
    if (this.#queue.get("/")) return;
    this.#queue.set(path, isDeep || this.#queue.get(path) === true);
  }

  #start(): void {
    if (this.#lastError) return;
    if (!this.#round && this.#queue.size > 0) {
      this.#round = this.#job(this.#crawl(), () => this.#round = undefined);
    }
    if (!this.#documents && this.index.nextWaiting()) {
      this.#documents = this.#job(this.#translate(), () => this.#documents = undefined);
    }
  }

  #job(work: Promise<void>, onEnd: () => void): Job {
    const done = work.catch((thrown) => {
      if (!(thrown instanceof LowDisk)) throw thrown;
      this.#lastError = reasonOf(thrown);
      this.#mark("/", true);
    }).then(() => {
      this.index.commit();
      onEnd();
      this.#start();
    }).catch(this.onFault);
    return { beganMs: performance.now(), done };
  }

  async #crawl(): Promise<void> {
    const queue = this.#queue;
    this.#queue = new Map();
    this.#checkRoom();
    const isCovered = (path: string): boolean => {
      const dir = path.slice(0, path.lastIndexOf("/")) || "/";
      return path !== "/" && (queue.get(dir) === true || isCovered(dir));
    };
    // A folder sorts before the names in it.
    for (const path of [...queue.keys()].sort()) {
      if (!isCovered(path)) await this.#crawler.update(path, queue.get(path)!);
    }
    await this.#crawler.dropGone();
  }

  async #translate(): Promise<void> {
    for (let row; (row = this.index.nextWaiting());) await this.#crawler.translate(row);
  }

  #commitIfDue(): Promise<void> | undefined {
    if (performance.now() - this.#committedMs < COMMIT_MS) return undefined;
    this.index.commit();
    this.#checkRoom();
    this.#committedMs = performance.now();
    // Removing a large folder sends no request, and would keep searches waiting.
    return pause(0);
  }

  #checkRoom(): void {
    if (roomAt(this.folder).free >= FREE_BYTES_MIN) return;
    throw new LowDisk("ENOSPC", "The disk is nearly full, so the index is not updated: free some space");
  }
}

class LowDisk extends NineError {}

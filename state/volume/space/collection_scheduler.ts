import type { IndexProgress } from "../index/index_progress.ts";
import { NineError } from "../../../os/mod.ts";
import type { ChangeGate } from "../change_gate.ts";
import type { FreeSpace } from "./free_space.ts";
import { pause } from "../../../lib/async/pause.ts";

const COLLECT_MS = 6 * 3600 * 1000;
/**
 * History with a size bound is collected this long after a change, but for at most TIME_PART_MAX of the time.
 */
const AFTER_CHANGE_MS = 20_000;
/** A failed upload that has filled the disk is collected this long after its removal. */
const AFTER_PART_MS = 500;
const TIME_PART_MAX = 1 / 50;
/** On a full disk a step is tried this often, with a pause in which the Worker recovers. */
const TRIES_MAX = 6;
const PAUSE_MS = 700;
const ROUNDS_MAX = 1000;

export interface CollectionSchedulerOptions {
  readonly progress: IndexProgress;
  readonly gate: ChangeGate;
  readonly space: FreeSpace;
  /** Resolves when the index has everything that the log has, and the logs have shrunk. */
  shrink(settles: boolean): Promise<void>;
  /** Begins a new log segment, so that all earlier ones can be dropped while clients write. */
  endSegment(): void;
  /** Asks the Worker for one round of collection. */
  begin(purged: readonly string[] | undefined): void;
  isBoundedBySize(): boolean;
  beginCompacting(): void;
}

/**
 * Schedules garbage collection of expired history and unreferenced contents: periodically, and on request.
 */
export class CollectionScheduler {
  readonly #options: CollectionSchedulerOptions;
  readonly #timer: ReturnType<typeof setInterval>;
  #afterChange: ReturnType<typeof setTimeout> | undefined;
  #afterPart: ReturnType<typeof setTimeout> | undefined;
  #running: Promise<void> | undefined;
  #done: PromiseWithResolvers<boolean> | undefined;
  #isMore = false;
  #isCompacting = false;
  #tookMs = 0;
  #isClosed = false;

  constructor(options: CollectionSchedulerOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#runScheduled(), COLLECT_MS);
  }

  get running(): Promise<void> | undefined {
    return this.#running;
  }

  collect(): Promise<void> {
    if (this.#isCompacting) return this.#running!.then(() => this.collect());
    return this.#running ?? this.#run(true, undefined);
  }

  /** Collects, after the history of a path was deleted. It fails unless the bytes are gone from the disk. */
  async purge(path: readonly string[]): Promise<void> {
    // Here and in `compact`, an earlier run's error goes to its own caller.
    while (this.#running !== undefined) await this.#running.catch(() => {});
    await this.#run(true, path);
  }

  /** Frees the space of evicted chunks, and returns whether it could. */
  async compact(): Promise<boolean> {
    while (this.#running !== undefined) await this.#running.catch(() => {});
    // Spools that became packs must first leave the log.
    const isFreed = this.catchUp(false).then(() =>
      this.#withRoom(() => this.#once(this.#options.beginCompacting))
    );
    this.#isCompacting = true;
    await (this.#running = isFreed.then(() => {}, () => {}).finally(() =>
      [this.#running, this.#isCompacting] = [undefined, false]
    ));
    return isFreed;
  }

  /**
   * Has the log applied and shrunk. Returns false if the index cannot catch up; collecting may then make room
   * for it.
   */
  async catchUp(settles = true): Promise<boolean> {
    const { space, shrink } = this.#options;
    for (let tries = 1;; tries++) {
      if (await shrink(settles).then(() => true, () => false)) return true;
      if (tries === 2 || !space.isFull) return false;
      await pause(PAUSE_MS);
    }
  }

  /** The Worker has ended a round. `isMore`: it left rows for the next. */
  moved(isMore: boolean): void {
    this.#isMore = isMore;
  }

  /** Call when the volume or its retention has changed. */
  changed(): void {
    if (this.#options.isBoundedBySize()) this.collectLater();
  }

  /** Collects after a pause, which keeps the cost low however often this is called. */
  collectLater(): void {
    if (this.#afterChange !== undefined || this.#isClosed) return;
    this.#afterChange = setTimeout(() => {
      this.#afterChange = undefined;
      this.#runScheduled();
    }, Math.max(AFTER_CHANGE_MS, this.#tookMs / TIME_PART_MAX));
  }

  /** An unfinished upload was removed. History does not keep it, so collecting gives its room back. */
  partRemoved(): void {
    if (this.#options.space.isLow) this.collectSoon();
  }

  collectSoon(): void {
    if (this.#afterPart !== undefined || this.#isClosed) return;
    this.#afterPart = setTimeout(() => {
      this.#afterPart = undefined;
      // Failures are already reported through `onTrouble`.
      if (this.#running === undefined) this.#run(true, undefined).catch(() => {});
      else this.collectSoon();
    }, Math.max(AFTER_PART_MS, this.#tookMs));
  }

  /** The Worker is done. `isFreed`: no unused chunk had to stay in a pack. */
  done(isFreed: boolean): void {
    this.#done?.resolve(isFreed);
  }

  fail(error: NineError): void {
    this.#done?.reject(error);
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    clearTimeout(this.#afterChange);
    clearTimeout(this.#afterPart);
  }

  #runScheduled(): void {
    // Failures are already reported through `onTrouble`.
    if (this.#running === undefined) this.#run(false, undefined).catch(() => {});
    else this.changed();
  }

  #run(isAsked: boolean, purged: readonly string[] | undefined): Promise<void> {
    return this.#running = this.#collect(isAsked, purged).finally(() => this.#running = undefined);
  }

  async #collect(isAsked: boolean, purged: readonly string[] | undefined): Promise<void> {
    const { gate, space } = this.#options;
    await gate.closing?.done.promise;
    let isSegmentDue = purged !== undefined;
    // On a full disk each round makes room: for the next one, and for applying the latest removals.
    let behind = 0;
    let blocked = 0;
    for (let round = 1;; round++) {
      const wasFull = space.isFull;
      isSegmentDue &&= !this.#endSegment();
      const isCaughtUp = await this.catchUp(isAsked) && !isSegmentDue;
      const isFreed = await this.#withRoom(() => this.#once(() => this.#options.begin(purged)));
      if (round < ROUNDS_MAX && (this.#isMore || wasFull && !isCaughtUp && ++behind < TRIES_MAX)) continue;
      if (purged === undefined || isFreed && isCaughtUp) return;
      if (space.isFull || ++blocked === TRIES_MAX) throw notErased();
      // Most readers of an older state, such as a vault's update, end soon.
      await pause(PAUSE_MS);
    }
  }

  /** Returns false on a full disk, where a round must first make room for the new segment. */
  #endSegment(): boolean {
    try {
      this.#options.endSegment();
      return true;
    } catch (thrown) {
      if (this.#options.space.isFull) return false;
      throw thrown;
    }
  }

  async #once(begin: () => void): Promise<boolean> {
    const { progress, space, shrink } = this.#options;
    progress.checkAlive();
    if (this.#isClosed) {
      throw new NineError(
        "EBADF",
        "The volume was closed meanwhile, since it was removed or its node is stopping: see lux9 volume ls",
      );
    }
    space.makeRoom("freeing");
    const beganMs = performance.now();
    this.#done = Promise.withResolvers();
    begin();
    const isFreed = await this.#done.promise;
    this.#tookMs = performance.now() - beganMs;
    // Writes that waited in the log may have room now. A failure is reported as trouble.
    await shrink(space.waiting.size > 0).catch(() => {});
    return isFreed;
  }

  /** On a full disk, tries again with room from the ballast. */
  async #withRoom<T>(act: () => Promise<T>): Promise<T> {
    const { space } = this.#options;
    for (let tries = 1;; tries++) {
      try {
        return await act();
      } catch (thrown) {
        if (tries === TRIES_MAX || this.#isClosed || !space.isFull) throw thrown;
        space.release("freeing");
      }
      await pause(PAUSE_MS);
    }
  }
}

function notErased(): NineError {
  return new NineError(
    "EBUSY",
    "Not all bytes are erased yet: a clone, vault or verify is reading the volume, a thin folder's disk is missing, or the disk has no room even for this. " +
      "Purge again later",
  );
}

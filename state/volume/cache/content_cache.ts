import { orAborted } from "../../../lib/async/or_aborted.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import type { Questions } from "../questions.ts";
import type { StateWorker } from "../supervision/state_worker.ts";
import { type CacheSettings, readCacheSettings, writeCacheSettings } from "./cache_settings.ts";
import type { UsedPacks } from "./used_packs.ts";
import { FetchWindow } from "./fetch_window.ts";
import { within } from "../../../lib/async/pause.ts";

/** Eviction begins when less than this part of the bound is free. */
const MARGIN = 1 / 8;
/** A round walks all files, so it frees a quarter of the bound, or up to half of a small one. */
const ROUND_BYTES_MIN = 64 * 1024 * 1024;
/** After this many rounds that free nothing, the oldest contents no longer hold up the others. */
const FRUITLESS_MAX = 6;

/** Whatever its bound, the cache takes at most this part of the room that the disk has for it. */
const DISK_PART = 3 / 4;
const DISK_BYTES_MIN = 4 * 1024 * 1024;
const DISK_MS = 500;
const TRIES_MAX = 6;
const AHEAD_BYTES_MAX = 16 * 1024 * 1024;

/** While nothing can be evicted, small edits may exceed the bound by this much, or by its margin if that is more. */
const SMALL_EDITS_BYTES = 64 * 1024 * 1024;

/** The place that has the contents which leave: a vault that answers for each chunk, or a whole copy as of a record. */
export type Elsewhere =
  | { has(ids: readonly Uint8Array[]): Promise<readonly boolean[]> }
  | { readonly upTo: number };

export interface CacheStatus {
  readonly bytesMax?: number;
  /** An estimate, which each eviction corrects. */
  readonly bytes?: number;
  readonly pins: readonly string[];
  readonly areWritersWaiting?: boolean;
  /** Why nothing can be evicted, or a pin is incomplete. */
  readonly trouble?: string;
  /** A pin whose path was renamed or removed. */
  readonly lostPin?: string;
}

export interface ContentCacheOptions {
  readonly packs: UsedPacks;
  readonly questions: Questions;
  readonly state: StateWorker;
  /** The size of all packs. */
  packBytes(): number;
  freeBytes(): number;
  /** Frees the space of evicted chunks. False if a reader of the packs prevents that. */
  compact(): Promise<boolean>;
  /** Asks for a call of `evict`, and resolves after it. */
  onDue(): Promise<void>;
}

/** Keeps a replica's contents within a bound. Its user knows which of them are safe elsewhere. */
export class ContentCache {
  /** Set by the user of this cache, for the status. */
  readonly troubles: { settings?: string; eviction?: string; pins?: string } = {};
  /** The pin that causes `troubles.pins` because its path is gone. */
  lostPin: string | undefined;
  /** The signals of writers that wait for room between their changes, so that none stays half made. */
  readonly admitted = new WeakSet<AbortSignal>();
  /** The room of spools that are being filled. Another bound begins a new count. */
  #reserved = { bytes: 0 };
  readonly #options: ContentCacheOptions;
  readonly #turn = new Serial();
  #settings: CacheSettings = { pins: [] };
  /** The bytes at the last count, and those that were written or fetched since. */
  #counted = 0;
  #added = 0;
  /** Evicted, and still on the disk. */
  #unfreed = 0;
  /** The last bytes came by a fetch. */
  #isReading = false;
  #fruitless = 0;
  #freeing: Promise<void> | undefined;
  readonly #window = new FetchWindow(() => this.aheadBytes);
  #disk = { bytes: 0, untilMs: -Infinity };
  #due: Promise<void> | undefined;
  #addedSinceDue = Infinity;
  #room: PromiseWithResolvers<void> | undefined;

  constructor(options: ContentCacheOptions) {
    this.#options = options;
    try {
      this.#use(readCacheSettings(options.packs.volume));
    } catch (thrown) {
      this.troubles.settings = reasonOf(thrown);
    }
  }

  get settings(): CacheSettings {
    return this.#settings;
  }

  get isBounded(): boolean {
    return this.#settings.bytesMax !== undefined;
  }

  get bytes(): number {
    return this.#counted + this.#added + this.#unfreed +
      this.#reserved.bytes;
  }

  get isFull(): boolean {
    // While nothing can leave, a disk that is smaller than the bound fills up like any other.
    return this.bytes > (this.troubles.eviction && this.#settings.bytesMax || this.#bytesMax);
  }

  /** What can be written before writers wait. Infinite without a bound. */
  get roomBytes(): number {
    return this.#bytesMax - this.bytes;
  }

  get isDue(): boolean {
    return this.bytes > this.#bytesMax * (1 - MARGIN);
  }

  /** How far a sequential reader may fetch ahead. */
  get aheadBytes(): number {
    return Math.min(AHEAD_BYTES_MAX, this.#bytesMax * MARGIN);
  }

  /** Infinite without a bound. */
  get marginBytes(): number {
    return Math.floor(this.#bytesMax * MARGIN);
  }

  /** Counts bytes until the result is disposed of. No eviction frees them, so they count only up to the margin. */
  reserve(wanted: number): Disposable {
    const reserved = this.#reserved;
    const bytes = this.isBounded ? Math.max(0, Math.min(wanted, this.marginBytes - reserved.bytes)) : 0;
    reserved.bytes += bytes;
    return { [Symbol.dispose]: () => void (reserved.bytes -= bytes) };
  }

  /** Changes the settings durably, after the eviction that runs by the old ones. */
  configure(changes: Partial<CacheSettings>): Promise<void> {
    return this.#turn.run(() => {
      const settings = { ...this.#settings, ...changes };
      writeCacheSettings(this.#options.packs.volume, settings);
      this.troubles.settings = undefined;
      this.#use(settings);
    });
  }

  /** Counts bytes that were written or fetched. */
  add(bytes: number, isFetched = false): void {
    if (!this.isBounded) return;
    this.#isReading = isFetched;
    this.#added += bytes;
    this.#addedSinceDue += bytes;
    if (this.isDue && this.#addedSinceDue > this.#bytesMax * MARGIN) this.#askForEviction();
  }

  /**
   * A promise that a writer of contents must wait for while the cache is full, before it asks again. Small edits have some room
   * beyond the bound, so that work on documents goes on while large files wait.
   */
  roomToWrite(call: { readonly signal: AbortSignal }, isSmallEdit = false): Promise<void> | undefined {
    if (!this.isFull || this.admitted.has(call.signal)) return undefined;
    const extraBytes = Math.max(this.marginBytes, this.troubles.eviction ? SMALL_EDITS_BYTES : 0);
    if (isSmallEdit && this.bytes < this.#bytesMax + extraBytes) return undefined;
    if (this.#room === undefined) {
      this.#room = Promise.withResolvers();
      // The disk may get room again.
      const timer = setInterval(() => this.#wakeWriters(), DISK_MS);
      this.#room.promise.catch(() => {}).then(() => clearInterval(timer));
      // The eviction that runs may have found enough room before this write.
      void Promise.resolve(this.#due).then(() => this.#room && this.#askForEviction());
    }
    // The extra room grows if the eviction fails.
    return orAborted(isSmallEdit ? within(DISK_MS, this.#room.promise) : this.#room.promise, call.signal);
  }

  /** Room for one block, until the result is disposed of. A reader waits for evictions, but never for an upload. */
  async roomToFetch(block: string, bytes: number, signal: AbortSignal): Promise<Disposable> {
    using held = new DisposableStack();
    held.use(await this.#window.enter(block, bytes, signal));
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const isDiskFull = this.#options.freeBytes() < DISK_BYTES_MIN;
      if (isDiskFull) this.#disk.untilMs = -Infinity;
      if (!this.isFull) break;
      if (this.#addedSinceDue > this.marginBytes || isDiskFull && (tries === 0 || !this.troubles.eviction)) {
        this.#askForEviction();
      }
      if (this.#due) await orAborted(this.#due, signal);
    }
    if (this.#freeing) await orAborted(this.#freeing, signal);
    return held.move();
  }

  /**
   * Counts the contents, and evicts the least recently used of those that are elsewhere. Returns their bytes.
   * Without `elsewhere` it only counts.
   */
  evict(elsewhere?: Elsewhere): Promise<number> {
    return this.#turn.run(async () => {
      if (!this.isBounded) return 0;
      const { packs, questions } = this.#options;
      const added = this.#added;
      const unfreed = this.#unfreed;
      const { pins, vault } = this.#settings;
      const upTo = elsewhere && "upTo" in elsewhere ? elsewhere.upTo : vault === undefined ? 0 : undefined;
      try {
        await questions.evicting({ do: "settle" });
        this.#counted = await questions.evicting({ do: "count", packs: await packs.byLastUse(), pins, upTo });
        this.#added -= added;
        if (elsewhere && this.isDue) await this.#evictSome(elsewhere);
        const evicted = this.#unfreed - unfreed;
        const freed = this.#free();
        // The `await` below throws the error.
        this.#freeing = freed.catch(() => {}).finally(() => this.#freeing = undefined);
        await freed;
        return evicted;
      } finally {
        this.#wakeWriters();
      }
    });
  }

  /** Undefined for a volume without a bound or a pin. */
  status(): CacheStatus | undefined {
    const { bytesMax, pins } = this.#settings;
    const error = this.troubles.settings ?? (this.isDue ? this.troubles.eviction : undefined) ??
      this.troubles.pins;
    if (!this.isBounded && pins.length === 0 && !error) return undefined;
    return {
      ...this.isBounded && { bytesMax, bytes: this.bytes },
      pins,
      ...this.#room && { areWritersWaiting: true },
      ...error && { trouble: error },
      ...error && error === this.troubles.pins && this.lostPin && { lostPin: this.lostPin },
    };
  }

  close(): void {
    this.#room?.reject(
      new NineError(
        "EBADF",
        "The volume was closed meanwhile, since it was removed or its node is stopping: see lux9 volume ls",
      ),
    );
  }

  get #bytesMax(): number {
    const { bytesMax } = this.#settings;
    if (bytesMax === undefined) return Infinity;
    if (performance.now() > this.#disk.untilMs) {
      this.#disk = {
        bytes: Math.max(DISK_BYTES_MIN, (this.bytes + this.#options.freeBytes()) * DISK_PART),
        untilMs: performance.now() + DISK_MS,
      };
    }
    return Math.min(bytesMax, this.#disk.bytes);
  }

  async #evictSome(elsewhere: Elsewhere): Promise<void> {
    const { questions } = this.#options;
    const max = this.#bytesMax;
    const target = max - Math.min(max / 2, Math.max(max / 4, ROUND_BYTES_MIN));
    // Unsent contents keep their turn, or each burst of writes would push out the files in daily use. But readers cannot wait for them.
    const skipsUnsent = this.#isReading && this.#counted > max || this.#fruitless++ >= FRUITLESS_MAX;

    for (let left = this.#counted - target; left > 0;) {
      const { ids, bytes: offered } = await questions.evicting({ do: "offer", bytes: left });
      if (ids.length === 0) return;
      const has = "has" in elsewhere ? await elsewhere.has(ids) : undefined;
      const safe = ids.filter((_, i) => has === undefined || has[i]);
      const bytes = safe.length === 0 ? 0 : await questions.evicting({ do: "evict", ids: safe });
      this.#counted -= bytes;
      this.#unfreed += bytes;
      left -= skipsUnsent ? bytes : offered;
      if (bytes > 0) this.#fruitless = 0;
    }
  }

  /** A commit at the wrong moment keeps the space from being freed, so no fetch begins meanwhile. */
  async #free(): Promise<void> {
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      if (await this.#options.compact()) this.#unfreed = 0;
      if (this.#unfreed === 0) return;
    }
  }

  #askForEviction(): void {
    if (this.#due !== undefined) return;
    this.#addedSinceDue = 0;
    // Not within the write that filled the cache. A failed eviction shows in `troubles`.
    this.#due = Promise.resolve().then(this.#options.onDue).catch(() => {}).finally(() =>
      this.#due = undefined
    );
  }

  #use(settings: CacheSettings): void {
    const { state, packBytes } = this.#options;
    if (!this.isBounded && settings.bytesMax !== undefined) {
      this.#counted = packBytes();
      this.#added = 0;
    }
    this.#settings = settings;
    this.#reserved = { bytes: 0 };
    const { merge, copyDays, cacheBytes } = Object.assign(state.options, { cacheBytes: settings.bytesMax });
    if (state.worker !== undefined) {
      state.say({ kind: "settings", settings: { merge, copyDays, cacheBytes } });
    }
    this.#wakeWriters();
  }

  #wakeWriters(): void {
    if (this.isFull) return;
    this.#room?.resolve();
    this.#room = undefined;
  }
}

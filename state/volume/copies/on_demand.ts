import { NineError, reasonOf } from "../../../os/mod.ts";
import type { FromWorker, ToWorker } from "../messages.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { within } from "../../../lib/async/pause.ts";

/** Fetches are aligned blocks of this size, small enough to cross a slow link before the timeout. */
const FETCH_BYTES = 2 * 1024 * 1024;
/** The timeout of a fetch. */
const WAIT_MS = 30_000;
const WAITING_MAX = 256;
const HOW =
  "in a mesh, start a node that lux9 mesh status lists as a replica. Otherwise lux9 sync OTHER --watch fetches contents when they are read, lux9 sync OTHER --contents whole fetches all";

type Demanded = Extract<FromWorker, { kind: "demanded" }>;

interface Waiting {
  readonly key: string;
  readonly came: PromiseWithResolvers<void>;
  readonly onAnswer: (answer: Demanded) => void;
  readonly timer: ReturnType<typeof setTimeout>;
}

export interface Wanted {
  readonly descriptor: Uint8Array;
  readonly size: number;
  /** The range of bytes that is needed. */
  readonly start: number;
  readonly end: number;
  /** Also fetch the chunk lists of the rest of the content. */
  readonly withLists: boolean;
}

/** One read's search for a replica that has its contents. */
export interface FetchSearch {
  /** The peers that have been asked, as `meet` names them. */
  readonly asked: Set<string>;
  /** Set by `meet` if another call would ask further peers. */
  hasMore: boolean;
}

/** The peers that were asked lack the contents, or there are none. */
class NotFound extends NineError {}

const LAG_MS = 2000;

export interface OnDemandOptions {
  /** Resolves when the index has the changes so far. */
  lag?(): Promise<void> | undefined;
  say(message: ToWorker): void;
  /** Whether an exchange is open, so that there is a peer to ask. */
  isCarried(): boolean;
  /**
   * Starts exchanges with some reachable peers that have not been asked yet, and resolves once they have begun.
   * Undefined if nothing syncs this volume automatically.
   */
  meet?(search: FetchSearch): Promise<void> | undefined;
  readonly waitMs?: number;
  /** Whether the Worker has synced folders to read from. */
  hasFolders?(): Promise<boolean>;
  /** See `VolumeStoreOptions`. */
  fromVaults?(attempt: () => Promise<boolean>): Promise<boolean>;
  /** How far to fetch ahead of a sequential reader. */
  aheadBytes?(): number;
  onFetched?(bytes: number): void;
}

/**
 * Fetches absent contents from synced folders, other replicas and vaults, for the clients that need them. Requests
 * for the same range share one fetch.
 */
export class OnDemand {
  readonly #options: OnDemandOptions;
  readonly #waiting = new Map<number, Waiting>();
  readonly #byKey = new Map<string, number>();
  #last = 0;
  /** Where the last fetch of each of some contents ended. */
  readonly #ends = new Map<string, number>();
  #usesVault = false;

  constructor(options: OnDemandOptions) {
    this.#options = options;
  }

  /** Resolves when the bytes are stored here. Throws EIO, with advice, if no peer delivers them in time. */
  async fetch(wanted: Wanted, signal: AbortSignal): Promise<void> {
    const isSequential = this.#noteRead(wanted);
    if (await orAborted(this.fromFolders(wanted), signal)) return;
    await this.#search(() => {
      const fetched = this.#fetched(wanted);
      if (isSequential && this.#usesVault) this.#fetchAhead(wanted);
      return fetched;
    }, signal).catch(async (thrown) => {
      if (signal.aborted || !await this.#options.hasFolders?.()) throw thrown;
      // The Worker finds a folder's file by the index, which may not have had a recent rename.
      await within(LAG_MS, Promise.resolve(this.#options.lag?.()));
      if (!await orAborted(this.fromFolders(wanted), signal)) throw thrown;
    });
  }

  /** The bytes of chunks from anywhere, without storing them. `failure` is set if a source could not be asked. */
  async pass(
    ids: readonly Uint8Array[],
    signal: AbortSignal,
  ): Promise<{ chunks: (Uint8Array | undefined)[]; failure?: string }> {
    const chunks: (Uint8Array | undefined)[] = ids.map(() => undefined);
    // The Worker then looks in the folders before it asks a peer.
    await this.#options.hasFolders?.();
    const failure = await this.#search(() => {
      const left = [...ids.keys()].filter((i) => chunks[i] === undefined);
      const id = ++this.#last;
      return this.#ask(
        String(id),
        { kind: "pass", id, ids: left.map((i) => ids[i]) },
        ({ passed }) => left.forEach((at, i) => chunks[at] = passed![i]),
      );
    }, signal).then(() => undefined, (thrown) => thrown instanceof NotFound ? undefined : reasonOf(thrown));
    return { chunks, failure };
  }

  /** Like `fetch`, but asks only the synced folders. False if they do not have all of the range. */
  async fromFolders(wanted: Wanted): Promise<boolean> {
    if (!await this.#options.hasFolders?.()) return false;
    try {
      await this.#fetched(wanted, true);
      return true;
    } catch (thrown) {
      if (thrown instanceof NotFound) return false;
      throw thrown;
    }
  }

  /** Repeats `ask` with ever more holders, and then with the vaults. */
  async #search(ask: () => Promise<void>, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    let notFound: NotFound | undefined;
    const attempt = () =>
      orAborted(Promise.try(ask), signal).then(() => true, (thrown) => {
        if (!(thrown instanceof NotFound)) throw thrown;
        notFound = thrown;
        return false;
      });
    const untilMs = performance.now() + (this.#options.waitMs ?? WAIT_MS);
    for (const search = { asked: new Set<string>(), hasMore: false };; search.hasMore = false) {
      const met = this.#options.meet?.(search);
      if (met !== undefined) await orAborted(met, signal);
      if (await attempt()) return;
      if (!search.hasMore || performance.now() > untilMs) break;
    }
    const found = this.#options.fromVaults?.(() => (this.#usesVault = true, attempt()));
    if (found && await orAborted(found, signal)) return;
    throw this.#usesVault
      ? new NotFound(
        "EIO",
        "Neither a vault nor a connected replica has the contents: see lux9 status, and lux9 vault check",
      )
      : notFound;
  }

  /** Whether the read goes on near the end of the last one. */
  #noteRead({ descriptor, start, end, withLists }: Wanted): boolean {
    if (withLists) return false;
    const name = descriptor.toHex();
    const last = this.#ends.get(name) ?? Infinity;
    if (this.#ends.size >= WAITING_MAX) this.#ends.clear();
    this.#ends.set(name, end);
    return end > FETCH_BYTES && end > last &&
      start <= last + 2 * FETCH_BYTES + (this.#options.aheadBytes?.() ?? 0);
  }

  #fetchAhead(wanted: Wanted): void {
    const from = Math.ceil(wanted.end / FETCH_BYTES) * FETCH_BYTES;
    const blocks = Math.floor((this.#options.aheadBytes?.() ?? 0) / FETCH_BYTES);
    // All readers share the window.
    for (let i = 0; i < blocks && this.#waiting.size <= blocks && from + i * FETCH_BYTES < wanted.size; i++) {
      const start = from + i * FETCH_BYTES;
      void this.#fetched({ ...wanted, start, end: start + FETCH_BYTES });
    }
  }

  /** Handles the Worker's answer to a fetch. */
  took(answer: Demanded): void {
    const { id, unmet } = answer;
    this.#waiting.get(id)?.onAnswer(answer);
    const reason = unmet === "nobody"
      ? `The contents are on another replica, and none is connected: ${HOW}`
      : "No connected replica has the contents: start a node of the mesh that has them, or run lux9 sync with such a replica";
    this.#end(id, unmet && new NotFound("EIO", reason));
  }

  fail(error: NineError): void {
    for (const id of [...this.#waiting.keys()]) this.#end(id, error);
  }

  #fetched(wanted: Wanted, isFromFolders = false): Promise<void> {
    const { descriptor, withLists } = wanted;
    const { from, to, key: block } = blockOf(wanted);
    const key = `${block} ${isFromFolders}`;
    const known = this.#byKey.get(key);
    if (known !== undefined) return this.#waiting.get(known)!.came.promise;
    if (!isFromFolders && !this.#options.isCarried()) {
      throw new NotFound("EIO", `The contents are on another replica, and none is connected: ${HOW}`);
    }
    if (this.#waiting.size >= WAITING_MAX) {
      throw new NineError(
        "EIO",
        `${this.#waiting.size} parts of contents are being fetched from other replicas; the limit is ${WAITING_MAX}: read again`,
      );
    }
    const demand = {
      kind: "demand",
      id: ++this.#last,
      descriptor: descriptor.slice(),
      start: from,
      end: to,
      withLists,
      isFromFolders,
    } as const;
    return this.#ask(key, demand, ({ unmet }) => unmet ?? this.#options.onFetched?.(Math.max(0, to - from)));
  }

  #ask(
    key: string,
    message: ToWorker & { readonly id: number },
    onAnswer: Waiting["onAnswer"],
  ): Promise<void> {
    const { id } = message;
    const waitMs = this.#options.waitMs ?? WAIT_MS;
    const timer = setTimeout(() => {
      this.#options.say({ kind: "undemand", id });
      const reason = `Fetching the contents from another replica timed out after ${
        waitMs / 1000
      } s: read again`;
      this.#end(id, new NineError("EIO", reason));
    }, waitMs);
    const came = Promise.withResolvers<void>();
    // All readers may have given up.
    came.promise.catch(() => {});
    this.#waiting.set(id, { key, came, timer, onAnswer });
    this.#byKey.set(key, id);
    this.#options.say(message);
    return came.promise;
  }

  #end(id: number, error: NineError | undefined): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return;
    this.#waiting.delete(id);
    this.#byKey.delete(waiting.key);
    clearTimeout(waiting.timer);
    if (error) waiting.came.reject(error);
    else waiting.came.resolve();
  }
}

/** The aligned range that is fetched for a read. */
export function blockOf(
  { descriptor, size, start, end, withLists }: Wanted,
): { from: number; to: number; key: string } {
  const from = Math.floor(start / FETCH_BYTES) * FETCH_BYTES;
  const to = Math.min(size, Math.ceil(end / FETCH_BYTES) * FETCH_BYTES);
  return { from, to, key: `${descriptor.toHex()} ${from} ${to} ${withLists}` };
}

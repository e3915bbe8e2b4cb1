import { NineError } from "../../../os/mod.ts";
import type { FromWorker, ToWorker } from "../messages.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";

/** Fetches are aligned blocks of this size, small enough to cross a slow link before the timeout. */
const FETCH_BYTES = 2 * 1024 * 1024;
/** The timeout of a fetch. */
const WAIT_MS = 30_000;
const WAITING_MAX = 256;
const HOW =
  "in a mesh, start a node that lux9 mesh status lists as a copy. Otherwise lux9 sync OTHER --watch fetches contents when they are read, lux9 sync OTHER --contents whole fetches all";

interface Waiting {
  readonly key: string;
  readonly came: PromiseWithResolvers<void>;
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

export interface OnDemandOptions {
  say(message: ToWorker): void;
  /** Whether an exchange is open, so that there is a peer to ask. */
  isCarried(): boolean;
  /**
   * Starts exchanges with some reachable peers that have not been asked yet, and resolves once they have begun.
   * Undefined if nothing syncs this volume automatically.
   */
  meet?(search: FetchSearch): Promise<void> | undefined;
  readonly waitMs?: number;
}

/**
 * Fetches absent contents from other replicas for the clients that need them. Requests for the same range
 * share one fetch.
 */
export class OnDemand {
  readonly #options: OnDemandOptions;
  readonly #waiting = new Map<number, Waiting>();
  readonly #byKey = new Map<string, number>();
  #last = 0;

  constructor(options: OnDemandOptions) {
    this.#options = options;
  }

  /** Resolves when the bytes are stored here. Throws EIO, with advice, if no peer delivers them in time. */
  async fetch(wanted: Wanted, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const untilMs = performance.now() + (this.#options.waitMs ?? WAIT_MS);
    for (const search = { asked: new Set<string>(), hasMore: false };;) {
      const met = this.#options.meet?.(search);
      if (met !== undefined) await orAborted(met, signal);
      try {
        return await orAborted(this.#fetched(wanted), signal);
      } catch (thrown) {
        if (!(thrown instanceof NotFound) || !search.hasMore || performance.now() > untilMs) throw thrown;
        search.hasMore = false;
      }
    }
  }

  /** Handles the Worker's answer to a fetch. */
  took({ id, unmet }: Extract<FromWorker, { kind: "demanded" }>): void {
    const reason = unmet === "nobody"
      ? `The contents are on another copy, and none is connected: ${HOW}`
      : "No connected copy has the contents: start a node of the mesh that has them, or run lux9 sync with such a copy";
    this.#end(id, unmet && new NotFound("EIO", reason));
  }

  fail(error: NineError): void {
    for (const id of [...this.#waiting.keys()]) this.#end(id, error);
  }

  #fetched({ descriptor, size, start, end, withLists }: Wanted): Promise<void> {
    const from = Math.floor(start / FETCH_BYTES) * FETCH_BYTES;
    const to = Math.min(size, Math.ceil(end / FETCH_BYTES) * FETCH_BYTES);
    const key = `${descriptor.toHex()} ${from} ${to} ${withLists}`;
    const known = this.#byKey.get(key);
    if (known !== undefined) return this.#waiting.get(known)!.came.promise;
    if (!this.#options.isCarried()) {
      throw new NotFound("EIO", `The contents are on another copy, and none is connected: ${HOW}`);
    }
    if (this.#waiting.size >= WAITING_MAX) {
      throw new NineError(
        "EIO",
        `${this.#waiting.size} parts of contents are being fetched from other copies; the limit is ${WAITING_MAX}: read again`,
      );
    }
    const id = ++this.#last;
    const waitMs = this.#options.waitMs ?? WAIT_MS;
    const timer = setTimeout(() => {
      this.#options.say({ kind: "undemand", id });
      const reason = `Fetching the contents from another copy timed out after ${waitMs / 1000} s: read again`;
      this.#end(id, new NineError("EIO", reason));
    }, waitMs);
    const came = Promise.withResolvers<void>();
    // All readers may have given up.
    came.promise.catch(() => {});
    this.#waiting.set(id, { key, came, timer });
    this.#byKey.set(key, id);
    this.#options.say({
      kind: "demand",
      id,
      descriptor: descriptor.slice(),
      start: from,
      end: to,
      withLists,
    });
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

import {
  type Address,
  type AttachOptions,
  attemptFailed,
  type Away,
  Client,
  type ClientOptions,
  ConnectionLost,
  connectionLost,
  dial,
  type Duplex,
  formatAddress,
  isLost,
  NineError,
  patienceMs,
  reasonOf,
  type RemoteFile,
  Tree,
} from "../../9p/mod.ts";
import { orAborted } from "../../lib/or_aborted.ts";
import { Pulse } from "./pulse.ts";

/** One life of the connection. Fids belong to one and die with it. */
export interface Life {
  readonly client: Client;
  readonly root: RemoteFile;
  /** The same as that of the life before it, where the other side was there all the time. */
  readonly era: number;
}

/** Connects to the other side; throws why it cannot. */
export type Connect = (signal: AbortSignal) => Promise<Duplex>;

export interface LinkOptions extends ClientOptions, AttachOptions {
  /** What messages call the other side. Default: its address. */
  readonly name?: string;
  /** How long requests wait for the other side to come back, from the moment on when it went, ms. Default: 2000. */
  readonly waitMs?: number;
  /** How long the other side may say nothing while requests wait, before it counts as gone, ms. Default: 30,000. */
  readonly silentMs?: number;
  /** Called for each new connection, once it is attached. */
  readonly onConnected?: () => void;
}

/** How long the other side has to say what became of a request that was given up, ms. */
const FLUSH_MS_MAX = 1000;
/** How long to wait for a connection and its attach, ms. */
const DIAL_MS_MAX = 10_000;
/** How often to look whether a connection is still needed that has a successor, ms. */
const DRAIN_MS = 1000;
const WAIT_MS = 2000;
const SILENT_MS = 30_000;

/**
 * The connection to the other side: made when first needed, and from then on made again whenever it has died, until it is
 * closed.
 */
export class Link implements AsyncDisposable {
  readonly name: string;
  readonly #connect: Connect | undefined;
  readonly #options: LinkOptions;
  #given: Client | undefined;
  #life: Life | undefined;
  /** Why there is no life, once there was an attempt to have one. */
  #away: Away | undefined;
  #dialling: Promise<Life> | undefined;
  /** Who waits for the next life. */
  #next = Promise.withResolvers<Life>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #era = 0;
  #sinceMs = Date.now();
  /** Lives that have a successor, until nothing is done in them any more. */
  readonly #old = new Map<Life, ReturnType<typeof setTimeout>>();
  #pulse: Pulse | undefined;
  readonly #closing = new AbortController();

  /** With a client instead of a way to connect there is one life only. */
  constructor(to: Address | Client | Connect, options: LinkOptions) {
    this.#options = { flushMs: FLUSH_MS_MAX, ...options };
    if (to instanceof Client) this.#given = to;
    else this.#connect = typeof to === "function" ? to : (signal) => dial(to, signal);
    this.name = options.name ??
      (to instanceof Client || typeof to === "function" ? "the given connection" : formatAddress(to));
  }

  /** Aborted when the connection is closed for good. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  get isConnected(): boolean {
    return this.#life !== undefined && this.#life.client.end === undefined;
  }

  /** Since when there is a connection; while there is none, when there last was one, else when somebody first wanted it. ms since 1970. */
  get sinceMs(): number {
    return this.#sinceMs;
  }

  /** The first life, or why there is none. */
  first(signal: AbortSignal): Life | Promise<Life> {
    if (this.#life || this.#away) return this.life(signal);
    return orAborted(this.#begin(), signal);
  }

  /** Connects by itself from now on, now or later. */
  start(): void {
    if (!this.#life && !this.#away) this.#lose("there was no connection yet");
  }

  /** Connects now, where that was about to be done later: the other side may be back. */
  retry(): void {
    if (this.#away && !this.#dialling) this.#come(0);
  }

  /**
   * Goes over to a new connection, as there may be a better way; the one before ends when nothing is under way on it and
   * `isNeeded` says so. Where that cannot be had, all stays as it is.
   */
  async renew(isNeeded: (life: Life) => boolean): Promise<void> {
    const before = this.#life;
    if (!before || !this.isConnected) return this.retry();
    if (!this.#connect) return;
    try {
      await this.#begin();
    } catch {
      return;
    }
    const look = () => {
      if (before.client.end) return this.#old.delete(before);
      if (before.client.inFlight > 0 || isNeeded(before)) {
        return this.#old.set(before, setTimeout(look, DRAIN_MS));
      }
      this.#old.delete(before);
      before.client[Symbol.asyncDispose]();
    };
    look();
  }

  /**
   * The life that goes on now, or the next one, where that begins within `waitMs` of the end of the last. ENOTCONN while the
   * other side is away.
   */
  life(signal?: AbortSignal, waitMs = this.#options.waitMs ?? WAIT_MS): Life | Promise<Life> {
    const life = this.#life;
    if (life && !life.client.end) {
      this.watch();
      return life;
    }
    if (this.#closing.signal.aborted) {
      throw new NineError("ENOTCONN", `The connection to ${this.name} was closed: it was unmounted`);
    }
    if (!this.#away) this.#lose(life?.client.end?.message ?? "there was no connection yet");
    const ms = this.#connect ? patienceMs(this.#away!, performance.now(), waitMs) : 0;
    if (ms === 0) throw this.absent();
    return this.#within(ms, signal);
  }

  /** A request is about to wait for the other side, which may have gone without a word. */
  watch(): void {
    this.#pulse?.watch();
  }

  async #within(ms: number, signal: AbortSignal | undefined): Promise<Life> {
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(this.absent()), ms);
    try {
      return await orAborted(Promise.race([this.#next.promise, late.promise]), signal);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Why there is no connection now. */
  absent(): NineError {
    if (!this.#connect) {
      return new NineError(
        "ENOTCONN",
        `${this.name} is disconnected, and has no address to reconnect to: mount it again`,
      );
    }
    const { reason, nextMs } = this.#away ?? connectionLost("it has just gone", performance.now());
    const ms = Math.max(0, Math.ceil(nextMs - performance.now()));
    return new NineError(
      "ENOTCONN",
      `${this.name} is disconnected (${reason}); the next attempt is in ${ms} ms`,
    );
  }

  #lose(reason: string, sinceMs = performance.now()): void {
    this.#era++;
    if (this.#life) this.#sinceMs = Date.now() - (performance.now() - sinceMs);
    this.#away = connectionLost(reason, sinceMs);
    if (this.#connect) this.#come(0);
  }

  /** Connects in a while, and again until it works. */
  #come(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#begin().catch(() => {
        if (!this.#closing.signal.aborted) this.#come(this.#away!.nextMs - performance.now());
      });
    }, ms);
  }

  /** One attempt, of which there is one at a time. */
  #begin(): Promise<Life> {
    return this.#dialling ??= this.#attempt().finally(() => this.#dialling = undefined);
  }

  async #attempt(): Promise<Life> {
    const signal = AbortSignal.any([AbortSignal.timeout(DIAL_MS_MAX), this.#closing.signal]);
    try {
      const client = this.#given ??
        await Client.start(await this.#connect!(signal), { ...this.#options, signal });
      this.#given = undefined;
      try {
        const { root } = await Tree.attach(client, { ...this.#options, signal });
        signal.throwIfAborted();
        return this.#live({ client, root, era: this.#era });
      } catch (thrown) {
        await client[Symbol.asyncDispose]();
        throw thrown;
      }
    } catch (thrown) {
      const now = performance.now();
      const reason = reasonOf(thrown);
      // A first attempt that fails is told to who asked for it, and nobody else waits.
      if (this.#away) this.#away = attemptFailed(this.#away, reason, now, Math.random());
      if (thrown instanceof NineError) throw thrown;
      throw new NineError("ENOTCONN", `${this.name} does not answer: ${reason}`);
    }
  }

  #live(life: Life): Life {
    // A better way to a side that is there changes nothing.
    if (!this.isConnected) this.#sinceMs = Date.now();
    this.#life = life;
    this.#away = undefined;
    const pulse = this.#pulse = new Pulse(life.client, this.#options.silentMs ?? SILENT_MS);
    this.#next.resolve(life);
    this.#next = Promise.withResolvers();
    life.client.ended.then((end) => {
      pulse.stop();
      if (this.#life === life && !this.#away && !this.#closing.signal.aborted) {
        this.#lose(end.message, pulse.askedAtMs);
      }
    });
    this.#options.onConnected?.();
    return life;
  }

  /** What a request throws whose connection died under it says so: it may have happened or not. */
  explain(life: Life, thrown: unknown): unknown {
    return isLost(life.client, thrown) ? new ConnectionLost(this.name, life.client.end!) : thrown;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    this.#closing.abort(
      new NineError("ENOTCONN", `The connection to ${this.name} was closed: it was unmounted`),
    );
    this.#pulse?.stop();
    for (const [{ client }, timer] of this.#old) {
      clearTimeout(timer);
      await client[Symbol.asyncDispose]();
    }
    await (this.#life?.client ?? this.#given)?.[Symbol.asyncDispose]();
    await this.#dialling?.catch(() => {});
  }
}

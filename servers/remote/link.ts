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
  FAREWELL,
  formatAddress,
  isLost,
  NineError,
  reasonOf,
  remainingWaitMs,
  type RemoteFile,
  SUCCESSOR_MS,
  Tree,
  type User,
} from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { within } from "../../lib/async/pause.ts";
import { Pulse } from "./pulse.ts";

/** One connection of the link. Its fids die with it. */
export interface LinkConnection {
  readonly client: Client;
  readonly root: RemoteFile;
  /** Equal to the previous connection's if the server stayed reachable in between. */
  readonly era: number;
  /** In ms since 1970. */
  endedAtMs?: number;
}

/** Connects to the other side; throws why it cannot. A client has its dialect already, and then belongs to the link. */
export type Connect = (signal: AbortSignal) => Promise<Duplex | Client>;

/** The user of a Tattach. */
export interface Claim {
  readonly uname: string;
  readonly nUname: number;
}

/** For one of many links, which holds no connection at rest. */
export interface OnDemand {
  /** A connection without requests and open files ends after this long, or up to twice that. */
  readonly idleMs: number;
  /** Whether the other side is there, and since when that is so, ms since 1970. The link does not see that while it rests. */
  presence(): { readonly isThere: boolean; readonly sinceMs: number };
}

export interface LinkOptions extends ClientOptions, AttachOptions {
  /** The other side's name in messages. Default: its address. */
  readonly name?: string;
  /** How long after a disconnection requests wait for the server to return, ms. Default: 2000. */
  readonly waitMs?: number;
  /** The same for requests on files that were open then, other than directories. Default: `waitMs`. */
  readonly openFilesWaitMs?: number;
  /** How long the other side may say nothing while requests wait, before it counts as gone, ms. Default: 30,000. */
  readonly silentMs?: number;
  /** Called for each new connection, once it is attached. */
  readonly onConnected?: () => void;
  /** False: only `renew` connects, for a caller that knows when the server is there. */
  readonly redials?: boolean;
  /** Connects for a request only, and disconnects when idle. */
  readonly onDemand?: OnDemand | undefined;
  /** The server's writes outlive it, as those to a file system of this machine do. So an fsync after a reconnection succeeds. */
  readonly keepsWrites?: boolean;
  /** The server is a Lux9 node. Requests then wait for its successor when it is updated, and none of them fails. */
  readonly asksForFarewell?: boolean;
  /** The server may be a Lux9 node. It is asked to keep our locks through a restart, until we have taken them again. */
  readonly reclaimsLocks?: boolean;
  /** The link may be slow, and its server takes reads and writes of any size: see `BulkPacer`. */
  readonly pacesBulk?: boolean;
  /** No file is a stream or control file, although qids have version 0, as diod's do. */
  readonly hasPlainFiles?: boolean;
  /** Whom to attach as for a user's requests, so that the server learns who asks. Undefined: as `uname`. */
  readonly claimOf?: (user: User) => Claim | undefined;
}

/** How long the server has to answer a flush. */
const FLUSH_MS_MAX = 1000;
/** How long to wait for a connection and its attach, ms. */
const DIAL_MS_MAX = 10_000;
/** How often to check whether a replaced connection is still needed. */
const DRAIN_MS = 1000;
const WAIT_MS = 2000;
const SILENT_MS = 30_000;
/** Users whose attach is kept on one connection. */
const ROOTS_MAX = 256;

/**
 * The connection to the other side: made when first needed, and from then on made again whenever it has died, until it is
 * closed or, with `onDemand`, rests.
 */
export class Link implements AsyncDisposable {
  readonly name: string;
  readonly #connect: Connect | undefined;
  readonly #options: LinkOptions;
  #given: Client | undefined;
  #connection: LinkConnection | undefined;
  /** Why there is no connection, after the first attempt. */
  #away: Away | undefined;
  #dialling: Promise<LinkConnection> | undefined;
  /** Resolves with the next connection. */
  #next = Promise.withResolvers<LinkConnection>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #era = 0;
  #sinceMs = Date.now();
  /** Replaced connections that are still draining. */
  readonly #old = new Map<LinkConnection, ReturnType<typeof setTimeout>>();
  #pulse: Pulse | undefined;
  /** The roots of the users that `claimOf` names, by uname, the least recently used first. */
  readonly #roots = new WeakMap<LinkConnection, Map<string, Promise<RemoteFile>>>();
  readonly #closing = new AbortController();
  /** Like the option, for the link's open files. */
  onConnected = () => {};
  /** Keeps a link with `onDemand` from resting. */
  hasOpenFiles = () => false;
  /** Keeps a connection with `onDemand` open for the sake of its cache. A lost one is not made again for that. */
  isKept = () => false;
  /** The fids whose requests wait for a server that is absent from a resumable stream. */
  waitingFids = (_connection: LinkConnection): Set<number> => new Set();
  #waitingFids: Set<number> | undefined;
  #isResumable = false;
  /** While the server is absent: resolves when it is back, or the stream has ended. */
  #resumed: PromiseWithResolvers<void> | undefined;
  #wasUsed = false;
  #idleChecks: ReturnType<typeof setInterval> | undefined;

  /** A link that is given a client instead of an address cannot reconnect. */
  constructor(to: Address | Client | Connect, options: LinkOptions) {
    // Not copied: an option may be a getter, which is read for each connection.
    this.#options = options;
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
    return this.#connection !== undefined && this.#connection.client.end === undefined;
  }

  /** The connection, while there is one. */
  get current(): LinkConnection | undefined {
    return this.isConnected ? this.#connection : undefined;
  }

  /** When the connection began; while there is none, when the last one ended, else when the link was created. In ms since 1970. */
  get sinceMs(): number {
    return this.#options.onDemand?.presence().sinceMs ?? this.#sinceMs;
  }

  /** The first connection. Throws if it cannot be made. */
  first(signal: AbortSignal): LinkConnection | Promise<LinkConnection> {
    if (this.#connection || this.#away) return this.life(signal);
    return orAborted(this.#begin(), signal);
  }

  get hasPlainFiles(): boolean {
    return this.#options.hasPlainFiles === true;
  }

  get openFilesWaitMs(): number | undefined {
    return this.#options.openFilesWaitMs;
  }

  get reclaimsLocks(): boolean {
    return this.#options.reclaimsLocks === true;
  }

  get pacesBulk(): boolean {
    return this.#options.pacesBulk === true;
  }

  claimOf(user: User | undefined): Claim | undefined {
    return user && this.#options.claimOf?.(user);
  }

  /** The root of a user on a connection. The first call attaches. */
  rootOf(connection: LinkConnection, claim: Claim, signal?: AbortSignal): Promise<RemoteFile> {
    const roots = this.#roots.get(connection) ?? new Map<string, Promise<RemoteFile>>();
    this.#roots.set(connection, roots);
    const root = roots.get(claim.uname) ??
      Tree.attach(connection.client, { ...this.#options, ...claim }).then(({ root }) => root, (thrown) => {
        roots.delete(claim.uname);
        throw this.explain(connection, thrown);
      });
    roots.delete(claim.uname);
    roots.set(claim.uname, root);
    if (roots.size > ROOTS_MAX) {
      const [[uname, oldest]] = roots;
      roots.delete(uname);
      oldest.then((file) => file.letGo(), () => {});
    }
    return orAborted(root, signal);
  }

  /** Starts connecting in the background. */
  start(): void {
    if (!this.#connection && !this.#away && !this.#options.onDemand) {
      this.#lose("there was no connection yet");
    }
  }

  /** Skips the back-off delay, as the server may be back. */
  retry(): void {
    if (this.#away && !this.#dialling) this.#come(0);
  }

  /**
   * Switches to a new connection, which may have a better route. The old one closes once it is idle and
   * `isNeeded` is false. If connecting fails, nothing changes.
   */
  async renew(isNeeded: (connection: LinkConnection) => boolean): Promise<void> {
    const before = this.#connection;
    if (!before || !this.isConnected) {
      return this.#options.redials === false ? void await this.#begin() : this.retry();
    }
    // A resumable stream changes its route by itself.
    if (!this.#connect || this.#isResumable) return;
    try {
      await this.#begin();
    } catch {
      // The old connection stays in use.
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

  /** The current connection, or the next if it begins within `waitMs` of the last one's end. Otherwise ENOTCONN. */
  life(
    signal?: AbortSignal,
    waitMs = this.#options.waitMs ?? WAIT_MS,
  ): LinkConnection | Promise<LinkConnection> {
    const connection = this.#connection;
    if (connection && !connection.client.end) {
      this.watch();
      return this.#resumed ? this.#afterAbsence(connection, signal, waitMs) : connection;
    }
    if (this.#closing.signal.aborted) {
      throw new NineError("ENOTCONN", `The connection to ${this.name} was closed: it was unmounted`);
    }
    this.#wasUsed = true;
    if (!connection && !this.#away && this.#options.onDemand) return this.#wake(signal, waitMs);
    if (!this.#away) this.#lose(connection?.client.end?.message ?? "there was no connection yet");
    if (this.#away!.hasSuccessor && this.#options.waitMs === undefined && waitMs > 0) waitMs = SUCCESSOR_MS;
    const ms = this.#connect ? remainingWaitMs(this.#away!, performance.now(), waitMs) : 0;
    if (ms === 0) throw this.absent();
    return this.#within(ms, signal);
  }

  /** A server that has just come back gets a moment for its stream to resume. */
  async #afterAbsence(
    connection: LinkConnection,
    signal: AbortSignal | undefined,
    waitMs: number,
  ): Promise<LinkConnection> {
    const presence = this.#options.onDemand?.presence();
    if (presence?.isThere) await within(waitMs, orAborted(this.#resumed!.promise, signal));
    return connection.client.end ? await this.life(signal, waitMs) : connection;
  }

  /** Open files wait for an absent server. Without any, nothing is worth the wait. */
  #setAbsent(connection: LinkConnection, isAbsent: boolean): void {
    if (connection !== this.#connection) return;
    this.#resumed?.resolve();
    this.#resumed = undefined;
    if (!isAbsent || connection.client.end) return connection.client.suspend(undefined);
    const fids = this.#waitingFids = this.waitingFids(connection);
    const silence = new NineError("ETIMEDOUT", "Nothing has come from it for seconds");
    if (fids.size === 0) {
      connection.client.breakOff(silence);
      return this.#lose(silence.message, performance.now() - WAIT_MS);
    }
    this.#resumed = Promise.withResolvers();
    const reason = new NineError("ENOTCONN", `${this.name} is disconnected (${silence.message})`);
    connection.client.suspend({ reason, waits: (fid) => fids.has(fid) });
  }

  /** The file is being closed, which need not wait for an absent server. */
  stopWaiting(fid: number): void {
    this.#waitingFids?.delete(fid);
  }

  /** A request is about to wait for the other side, which may have gone without a word. */
  watch(): void {
    this.#wasUsed = true;
    this.#pulse?.watch();
  }

  /** The first request after a rest waits for the whole attempt, as nothing has been lost yet. */
  async #wake(signal: AbortSignal | undefined, waitMs: number): Promise<LinkConnection> {
    const startedMs = performance.now();
    try {
      await orAborted(this.#begin(), signal);
    } catch (thrown) {
      signal?.throwIfAborted();
      if (!this.#connection && !this.#away && !this.#closing.signal.aborted) {
        const { isThere, sinceMs } = this.#options.onDemand!.presence();
        const goneMs = isThere ? Infinity : performance.now() - (Date.now() - sinceMs);
        this.#lose(reasonOf(thrown), Math.min(startedMs, goneMs));
      }
    }
    return await this.life(signal, waitMs);
  }

  #checkForIdle(): void {
    const { onDemand } = this.#options;
    if (!onDemand || this.#closing.signal.aborted) return;
    this.#idleChecks ??= setInterval(() => {
      const client = this.current?.client;
      const isKept = this.isKept() && client !== undefined;
      const isBusy = isKept || this.#wasUsed || this.#dialling || client?.inFlight || this.hasOpenFiles();
      this.#wasUsed = false;
      if (isBusy) return;
      clearInterval(this.#idleChecks);
      clearTimeout(this.#timer);
      this.#pulse?.stop();
      this.#connection =
        this.#away =
        this.#idleChecks =
        this.#pulse =
          undefined;
      client?.[Symbol.asyncDispose]();
    }, onDemand.idleMs);
  }

  async #within(ms: number, signal: AbortSignal | undefined): Promise<LinkConnection> {
    const late = Promise.withResolvers<never>();
    using _timer = setTimeout(() => late.reject(this.absent()), ms);
    return await orAborted(Promise.race([this.#next.promise, late.promise]), signal);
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
    if (this.#options.redials === false) {
      return new NineError("ENOTCONN", `${this.name} is disconnected (${reason})`);
    }
    const ms = Math.max(0, Math.ceil(nextMs - performance.now()));
    return new NineError(
      "ENOTCONN",
      `${this.name} is disconnected (${reason}); the next attempt is in ${ms} ms`,
    );
  }

  #lose(reason: string, sinceMs = performance.now()): void {
    if (!this.#options.keepsWrites) this.#era++;
    if (this.#connection) this.#sinceMs = Date.now() - (performance.now() - sinceMs);
    this.#away = {
      ...connectionLost(reason, sinceMs),
      hasSuccessor: this.#connection?.client.end === FAREWELL,
    };
    this.#checkForIdle();
    if (this.#connect && this.#options.redials !== false) this.#come(0);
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

  /** Starts an attempt to connect, or joins the running one. */
  #begin(): Promise<LinkConnection> {
    return this.#dialling ??= this.#attempt().finally(() => this.#dialling = undefined);
  }

  async #attempt(): Promise<LinkConnection> {
    const signal = AbortSignal.any([AbortSignal.timeout(DIAL_MS_MAX), this.#closing.signal]);
    try {
      const to = this.#given ?? await this.#connect!(signal);
      const client = to instanceof Client
        ? to
        : await Client.start(to, { flushMs: FLUSH_MS_MAX, ...this.#options, signal });
      this.#given = undefined;
      try {
        const { root } = await Tree.attach(client, { ...this.#options, signal });
        signal.throwIfAborted();
        if (this.#options.asksForFarewell) client.askForFarewell();
        return this.#live({ client, root, era: this.#era }, to instanceof Client ? undefined : to.absence);
      } catch (thrown) {
        await client[Symbol.asyncDispose]();
        throw thrown;
      }
    } catch (thrown) {
      const now = performance.now();
      const reason = reasonOf(thrown);
      // A failed first attempt goes to its caller alone, as no other request is waiting.
      if (this.#away) this.#away = attemptFailed(this.#away, reason, now, Math.random());
      if (thrown instanceof NineError) throw thrown;
      throw new NineError("ENOTCONN", `${this.name} does not answer: ${reason}`);
    }
  }

  /** Attaches on a connection to the server's successor. The link does not use it until `switchTo`. */
  async attach(client: Client, signal: AbortSignal): Promise<LinkConnection> {
    const { root } = await Tree.attach(client, { ...this.#options, signal });
    return { client, root, era: this.#connection?.era ?? this.#era };
  }

  /** Goes on with the successor's connection as if none had been lost. The caller ends the previous one. */
  switchTo(connection: LinkConnection): void {
    clearTimeout(this.#timer);
    this.#pulse?.stop();
    this.#era = connection.era;
    this.#live(connection);
  }

  #live(connection: LinkConnection, absence?: Duplex["absence"]): LinkConnection {
    // Switching routes does not reset the time.
    if (!this.isConnected) this.#sinceMs = Date.now();
    this.#connection = connection;
    this.#away = undefined;
    this.#checkForIdle();
    this.#isResumable = absence !== undefined;
    this.#setAbsent(connection, false);
    absence?.subscribe((isAbsent) => this.#setAbsent(connection, isAbsent));
    const pulse = this.#pulse = absence
      ? undefined
      : new Pulse(connection.client, this.#options.silentMs ?? SILENT_MS);
    this.#next.resolve(connection);
    this.#next = Promise.withResolvers();
    connection.client.ended.then((end) => {
      connection.endedAtMs = Date.now();
      pulse?.stop();
      this.#setAbsent(connection, false);
      if (this.#connection === connection && !this.#away && !this.#closing.signal.aborted) {
        this.#lose(end.message, pulse?.askedAtMs);
      }
    });
    this.onConnected();
    this.#options.onConnected?.();
    return connection;
  }

  /** Gives `ConnectionLost` for a request whose connection died: it may or may not have taken effect. */
  explain(connection: LinkConnection, thrown: unknown): unknown {
    return isLost(connection.client, thrown) ? new ConnectionLost(this.name, connection.client.end!) : thrown;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearTimeout(this.#timer);
    clearInterval(this.#idleChecks);
    this.#closing.abort(
      new NineError("ENOTCONN", `The connection to ${this.name} was closed: it was unmounted`),
    );
    this.#pulse?.stop();
    for (const [{ client }, timer] of this.#old) {
      clearTimeout(timer);
      await client[Symbol.asyncDispose]();
    }
    await (this.#connection?.client ?? this.#given)?.[Symbol.asyncDispose]();
    await this.#dialling?.catch(() => {});
  }
}

import type { SignedRecord } from "../record/mod.ts";
import { freeNow } from "../../lib/free_now.ts";
import { errorKindOf, NineError, reasonOf } from "../../os/mod.ts";
import {
  Demands,
  type DemandStore,
  type Ending,
  packMessage,
  type Refused,
  Serving,
  Session,
  type Stored,
  type SyncStore,
  unpackMessage,
} from "../sync/mod.ts";
import type { Author } from "../tree/mod.ts";
import { FRAME, LEFT_EXCHANGE } from "../volume/for_worker.ts";
import type { FromWorker, ToWorker } from "../volume/mod.ts";
import type { Conflict, RemoteState } from "../directories/mod.ts";
import type { Rejoin } from "./rejoin.ts";
import type { CopyOptions } from "./replica_writer.ts";
import { type PackPosition, parseFrom, STATE, stateMessage } from "./state_messages.ts";
import type { StateSource } from "./state_source.ts";
import {
  type ExchangeEvent,
  type ExchangeRequest,
  type Next,
  parseExchangeRequest,
  type VaultRejoin,
} from "./exchange_messages.ts";

export interface ExchangeSessionsOptions {
  /** Opens this replica's store for one exchange. */
  store(options: CopyOptions): SyncStore & Disposable;
  /** The store for on-demand fetching. */
  demandStore: DemandStore;
  /** With `all`, includes the conflicts that only their names identify. */
  conflicts(all: boolean): readonly Conflict[];
  /** The total number of text merges. `mergedSince` gives the paths of those after an earlier total. */
  countMerged(): number;
  mergedSince(count: number): readonly string[];
  /** Admits the key of a new replica, and returns a snapshot that includes every change so far. */
  clone(key: Uint8Array): Promise<StateSource>;
  /** Admits the key of a replica that came from a vault. */
  admitRestored(key: Uint8Array): Promise<void>;
  /** Evicts the contents of files that have not changed since transaction `seq`. */
  evict(seq: number): Promise<void>;
  /** Turns pending writes to open files into versions. */
  settle(): Promise<void>;
  take(
    records: readonly SignedRecord[],
    absent: readonly Stored[],
    replays?: boolean,
  ): Promise<readonly Refused[]>;
  /** A snapshot for a peer that rejoins. */
  state(): Promise<StateSource>;
  /** Starts receiving another replica's state. */
  rejoin(vault?: VaultRejoin): Rejoin;
  /** Merges a received state. `absent` lists the contents that were not fetched. */
  merge(state: RemoteState, absent: readonly Stored[], id: number, vault?: VaultRejoin): Promise<void>;
  /**
   * Recovers from a session's ending, such as a fork, and returns the next step. `self` is the author that
   * the session ran as.
   */
  putRight(ending: Ending, self: Author, id: number, peer: Session["peer"]): Promise<Next | undefined>;
  post(message: FromWorker): void;
}

/** Backpressure: an exchange stops producing messages while this many bytes are unread. */
const UNREAD_BYTES_MAX = 4 * 1024 * 1024;
/** Sending a clone yields to the event loop after this long. */
const PAUSE_MS = 10;
/** Conflicts in one frame. Few, since paths may be long. */
const TOLD_AT_ONCE = 100;
/** The interval between progress reports. */
const PROGRESS_MS = 200;
/** During a transfer on demand, the longest wait for the next round of `Demands`. */
const ROUND_MS = 20;

/** The position before all packs. */
const BEFORE_ALL_PACKS: PackPosition = { pack: 0, offset: 0 };

interface ExchangeSession {
  readonly id: number;
  session?: Session;
  isFetching?: boolean;
  /** A key to admit after the session. A second key has its turn in the next session. */
  unadmitted?: Uint8Array;
  /** A dry run, which ends once the amounts to exchange are known. */
  isDry: boolean;
  /** The snapshot that a clone or state transfer reads from. */
  source?: Promise<StateSource>;
  /** Handles messages if the exchange has no sync session. */
  hears?: (message: Uint8Array) => Promise<void>;
  whenForgotten?: () => void;
  unread: number;
  whenRead?: () => void;
  /** Serialises the handling of frames. */
  turn: Promise<void>;
  progress?: ReturnType<typeof setInterval>;
}

/** Runs this replica's open exchanges in the state Worker. */
export class ExchangeSessions {
  readonly #options: ExchangeSessionsOptions;
  readonly #open = new Map<number, ExchangeSession>();
  /** The readers that wait for bytes which are not on this replica. */
  readonly demands: Demands;

  constructor(options: ExchangeSessionsOptions) {
    this.#options = options;
    this.demands = new Demands(
      options.demandStore,
      (id, unmet, passed) => options.post({ kind: "demanded", id, unmet, passed }),
      (round) => setTimeout(round, ROUND_MS),
    );
  }

  frame({ id, frame: { kind, payload } }: Extract<ToWorker, { kind: "exchange" }>): void {
    const exchange = this.#open.getOrInsert(id, { id, isDry: false, unread: 0, turn: Promise.resolve() });
    exchange.turn = exchange.turn.then(async () => {
      if (!this.#open.has(id)) return;
      if (kind === FRAME.message) await (exchange.session?.receive(payload) ?? exchange.hears?.(payload));
      else await this.#handleRequest(exchange, payload);
      // End a dry run here, since it may have no further message to send.
      this.#endDryRun(exchange);
      this.#options.post({ kind: "exchangeTook", id, bytes: payload.byteLength });
      // A session keeps no part of a message. The main isolate has handed over its whole buffer.
      if (exchange.session || exchange.isFetching) freeNow(payload.buffer);
    }).catch(this.#failing(exchange));
  }

  read(id: number, bytes: number): void {
    const exchange = this.#open.get(id);
    if (exchange === undefined) return;
    exchange.unread -= bytes;
    if (exchange.unread < UNREAD_BYTES_MAX) exchange.whenRead?.();
  }

  /** Whether a transfer reads from a snapshot, whose packs must not be removed. */
  get needsPacks(): boolean {
    return [...this.#open.values()].some(({ source }) => source !== undefined);
  }

  close(id: number): void {
    const exchange = this.#open.get(id);
    this.#forget(id);
    exchange?.session?.cut();
  }

  /** Ends all exchanges except `but`. Acknowledged records stay. */
  end(but?: number): void {
    for (const exchange of [...this.#open.values()]) {
      if (exchange.id === but) continue;
      exchange.session?.cut();
      this.#end(exchange, { failed: LEFT_EXCHANGE, errorKind: "left-exchange" });
    }
  }

  async #handleRequest(exchange: ExchangeSession, payload: Uint8Array): Promise<void> {
    const request = parseExchangeRequest(payload);
    if (request.do === "conflicts") {
      const conflicts = this.#options.conflicts(request.all);
      for (let at = 0; at + TOLD_AT_ONCE < conflicts.length; at += TOLD_AT_ONCE) {
        this.#tell(exchange, { conflicts: conflicts.slice(at, at + TOLD_AT_ONCE) });
      }
      const rest = Math.max(0, Math.ceil(conflicts.length / TOLD_AT_ONCE) - 1) * TOLD_AT_ONCE;
      return this.#end(exchange, { conflicts: conflicts.slice(rest) });
    }
    if (exchange.session !== undefined || exchange.source !== undefined || exchange.hears !== undefined) {
      throw new NineError("EINVAL", "An exchange has already begun");
    }
    if (request.do === "clone") {
      exchange.source = this.#options.clone(keyIn(request));
      const isWhole = request.contents !== "on-demand";
      const from = isWhole ? this.#awaitStart(exchange) : Promise.resolve(BEFORE_ALL_PACKS);
      exchange.source.then((source) => this.#sendClone(exchange, source, isWhole, from)).catch(
        this.#failing(exchange),
      );
      return;
    }
    if (request.do === "choose") return await this.#choose(exchange, request);
    if (request.do === "state") return this.#sendState(exchange);
    if (request.do === "rejoin") return this.#rejoin(exchange, request);
    if (request.do === "fetch") return this.#serveDemands(exchange, request.isVault);
    const { name, peer, heals, isBrief, isDry, contents, settles, yields } = request;
    // If that fails, as on a full disk, exchange the versions that exist.
    if (settles) await this.#options.settle().catch(() => {});
    // The exchange may have ended during the wait.
    if (this.#open.get(exchange.id) !== exchange) return;
    const store = this.#options.store({
      name,
      peer,
      heals,
      isBrief,
      yields,
      isOrdered: request.isVault,
      fetchesLarge: peer === undefined && !request.isVault,
      take: (records, absent) => this.#options.take(records, absent, request.replays),
      onUnadmitted: (key) => exchange.unadmitted ??= key,
      ...isDry ? {} : { contents },
    });
    exchange.session = new Session(store);
    exchange.isDry = isDry;
    this.#tellProgress(exchange, () => exchange.session!.summary);
    this.#run(exchange, exchange.session, store).catch(this.#failing(exchange));
  }

  async #choose(exchange: ExchangeSession, { contents, evictsUpTo }: ExchangeRequest): Promise<void> {
    if (contents === undefined || contents === "whole" && evictsUpTo !== undefined) {
      throw new NineError("EINVAL", "choose needs contents, and evicts only with on-demand");
    }
    this.#options.store({ name: "", heals: false, take: this.#options.take, contents })[Symbol.dispose]();
    // Either call makes the choice durable.
    await (evictsUpTo === undefined ? this.#options.settle() : this.#options.evict(evictsUpTo));
    this.#end(exchange, { chosen: contents });
  }

  #tellProgress(
    exchange: ExchangeSession,
    progress: () => Extract<ExchangeEvent, { progress: unknown }>["progress"],
  ): void {
    exchange.progress = setInterval(
      // The carrier may have stopped reading.
      () => exchange.unread < UNREAD_BYTES_MAX && this.#tell(exchange, { progress: progress() }),
      PROGRESS_MS,
    );
  }

  async #run(exchange: ExchangeSession, session: Session, store: SyncStore & Disposable): Promise<void> {
    await using undone = new AsyncDisposableStack();
    undone.use(store);
    const merged = this.#options.countMerged();
    // Stop the session before the store is released, since records being applied rely on its fetched chunks.
    undone.defer(() => session.cut());
    for (;;) {
      const bytes = await session.message();
      if (bytes === undefined || !this.#open.has(exchange.id)) break;
      if (this.#endDryRun(exchange)) return;
      await this.#send(exchange, bytes);
    }
    if (this.#endDryRun(exchange)) return;
    const { ending: ended, summary } = session;
    let next = ended && await this.#options.putRight(ended, store.self.author, exchange.id, session.peer);
    if (ended?.kind === "done" && exchange.unadmitted) {
      await this.#options.admitRestored(exchange.unadmitted);
      next ??= "again";
    }
    this.#end(exchange, {
      peer: session.peer?.name,
      ended,
      summary,
      merged: this.#options.mergedSince(merged),
      ...next && { next },
    });
  }

  /** Serves on-demand requests in both directions until the carrier closes the exchange. */
  #serveDemands(exchange: ExchangeSession, isLast = false): void {
    let isSaying = false;
    exchange.isFetching = true;
    const say = async () => {
      if (isSaying) return;
      isSaying = true;
      try {
        for (let bytes = peer.next(); bytes && this.#open.has(exchange.id); bytes = peer.next()) {
          await this.#send(exchange, bytes);
        }
      } finally {
        isSaying = false;
      }
    };
    const peer = this.demands.meet(() => say().catch(this.#failing(exchange)), { isLast });
    exchange.hears = (message) => Promise.resolve(peer.receive(message));
    exchange.whenForgotten = () => peer.leave();
  }

  /** Ends a dry run once the peer's hello has arrived. Returns whether it did. */
  #endDryRun(exchange: ExchangeSession): boolean {
    const { session, isDry } = exchange;
    if (!isDry || session?.peer === undefined) return false;
    session.cut();
    this.#end(exchange, { peer: session.peer.name, dry: session.summary });
    return true;
  }

  /** Waits for the clone to say where to start sending packs, which it knows once it has all rows. */
  #awaitStart(exchange: ExchangeSession): Promise<PackPosition> {
    return new Promise((heard) => {
      exchange.hears = (message) => Promise.resolve(heard(parseFrom(message)));
      exchange.whenForgotten = () => heard(BEFORE_ALL_PACKS);
    });
  }

  /** Sends a clone everything, as fast as the carrier reads. */
  async #sendClone(
    exchange: ExchangeSession,
    source: StateSource,
    isWhole: boolean,
    from: Promise<PackPosition>,
  ): Promise<void> {
    let bytes = 0;
    try {
      bytes += await this.#sendAll(exchange, source.clone(isWhole));
      bytes += await this.#sendAll(exchange, source.contents(await from));
    } finally {
      source[Symbol.dispose]();
    }
    this.#end(exchange, { cloned: { bytes } });
  }

  /** Sends messages, and pauses for clients' requests in between. Returns the bytes sent. */
  async #sendAll(exchange: ExchangeSession, messages: Iterable<Uint8Array>): Promise<number> {
    let bytes = 0;
    let pausedMs = performance.now();
    for (const message of messages) {
      if (!this.#open.has(exchange.id)) break;
      bytes += message.byteLength;
      await this.#send(exchange, message);
      if (performance.now() < pausedMs + PAUSE_MS) continue;
      await new Promise((next) => setTimeout(next, 0));
      pausedMs = performance.now();
    }
    return bytes;
  }

  /** Sends documents and journal to a rejoining peer, and then the chunks that it requests. */
  #sendState(exchange: ExchangeSession): void {
    const serving = new Serving(this.#options.store({ name: "", heals: false, take: this.#options.take }));
    let bytes = 0;
    this.#tellProgress(exchange, () => ({ bytes }));
    const say = async (message: Uint8Array) => {
      bytes += message.byteLength;
      await this.#send(exchange, message);
    };
    exchange.hears = async (message) => {
      if (message[0] === STATE.end) return this.#end(exchange, { stated: { bytes } });
      const want = message[0] === STATE.want ? unpackMessage(message.subarray(1)) : undefined;
      if (want?.kind !== "want") {
        throw new NineError("EINVAL", "A copy that rejoins wants chunks, or is done");
      }
      serving.receive(want);
      for (let chunks = serving.next(); chunks !== undefined; chunks = serving.next()) {
        await say(stateMessage(STATE.chunks, packMessage(chunks)));
      }
    };
    exchange.source = this.#options.state();
    exchange.source.then(async (source) => {
      using _ = source;
      for (const message of source.state()) {
        if (!this.#open.has(exchange.id)) return;
        await say(message);
      }
    }).catch(this.#failing(exchange));
  }

  #rejoin(exchange: ExchangeSession, { vault }: ExchangeRequest): void {
    const rejoin = this.#options.rejoin(vault);
    exchange.whenForgotten = () => rejoin[Symbol.dispose]();
    let bytes = 0;
    this.#tellProgress(exchange, () => ({ bytes }));
    exchange.hears = async (message) => {
      bytes += message.byteLength;
      for (const answer of rejoin.take(message)) await this.#send(exchange, answer);
      const { state } = rejoin;
      if (state === undefined) return;
      const { absent, later } = rejoin;
      await this.#options.merge(state, [...absent, ...later], exchange.id, vault);
      this.#post(exchange, FRAME.message, stateMessage(STATE.end));
      this.#end(exchange, { rejoined: { bytes, absent: absent.length } });
    };
  }

  async #send(exchange: ExchangeSession, bytes: Uint8Array): Promise<void> {
    this.#post(exchange, FRAME.message, bytes);
    while (exchange.unread >= UNREAD_BYTES_MAX && this.#open.has(exchange.id)) {
      await new Promise<void>((wake) => exchange.whenRead = wake);
    }
  }

  /** A handler that ends the exchange with what was thrown. */
  #failing(exchange: ExchangeSession): (thrown: unknown) => void {
    return (thrown) => this.#end(exchange, { failed: reasonOf(thrown), errorKind: errorKindOf(thrown) });
  }

  /** Sends the final report and ends the exchange. */
  #end(exchange: ExchangeSession, event: ExchangeEvent): void {
    if (!this.#open.has(exchange.id)) return;
    this.#tell(exchange, event);
    this.#forget(exchange.id);
    this.#options.post({ kind: "exchangeEnded", id: exchange.id });
  }

  #forget(id: number): void {
    const exchange = this.#open.get(id);
    this.#open.delete(id);
    clearInterval(exchange?.progress);
    exchange?.whenRead?.();
    exchange?.whenForgotten?.();
  }

  #tell(exchange: ExchangeSession, event: ExchangeEvent): void {
    this.#post(exchange, FRAME.word, new TextEncoder().encode(JSON.stringify(event)));
  }

  #post(exchange: ExchangeSession, kind: number, payload: Uint8Array): void {
    exchange.unread += payload.byteLength;
    this.#options.post({ kind: "exchange", id: exchange.id, frame: { kind, payload } });
  }
}

function keyIn({ key }: ExchangeRequest): Uint8Array {
  if (key === undefined) {
    throw new NineError("EINVAL", "A clone was requested without the key of the new copy");
  }
  return Uint8Array.fromHex(key);
}

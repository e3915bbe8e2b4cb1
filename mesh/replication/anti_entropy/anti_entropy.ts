import { type Duplex, Errno, errnoOf, reasonOf } from "../../../9p/mod.ts";
import type { FolderFacts } from "../../../lib/stages/mod.ts";
import type { Rights, VolumeStore } from "../../../state/volume/mod.ts";
import type { ExchangeRequest } from "../../../state/worker/mod.ts";
import { type Hint, StreamSchedule } from "./schedule/stream_schedule.ts";
import type { Overlay } from "./schedule/ties.ts";
import type { Refusal } from "./holding/dials.ts";
import { Holders } from "./holding/holders.ts";
import { openFetchChannels } from "./holding/fetch_channels.ts";
import { Healing } from "./healing.ts";
import type { PeerState } from "./holding/peer_states.ts";
import { Survey } from "./holding/survey.ts";
import { leadExchange } from "./lead_exchange.ts";
import { type ConnectedPeer, ConnectedPeers, type PeerIdentity, toldOf } from "./connected_peers.ts";
import { StateConfirmation } from "./state_confirmation.ts";
import type { Unconfirmed } from "./unconfirmed.ts";
import { isDone, refusedRecords, whyNotDone } from "./outcome.ts";
import { type ExchangePart, type Outcome, PeerConnection } from "./wire/peer_connection.ts";
import type { PeerHello, PeerOpen } from "./wire/peer_frames.ts";
import { needsStateTransfer, PeerRequests } from "./peer_requests.ts";
import { PeerLink } from "./wire/peer_link.ts";
import { Stalls } from "./stalls.ts";
import { LastingFailures } from "./lasting_failures.ts";

export interface AntiEntropyOptions {
  readonly store: VolumeStore;
  /** This node as a member. */
  readonly self: PeerIdentity;
  /** Without it, the caller brings every stream, and all are held. */
  readonly overlay?: OverlayOptions;
  /**
   * Whether the peer may make a clone that signs with this volume key (64 hexadecimal digits), having vouched for it.
   * Default: no.
   */
  mayAdmit?(peer: PeerIdentity, volumeKey: string): boolean;
  /** Whether the peer is an authority, whose tree can confirm a state transfer. Default: every peer is. */
  isAuthority?(peer: PeerIdentity): boolean;
  /** The plain folders that are synced with the volume. */
  readonly folders?: () => Promise<FolderFacts[]>;
  /** The current limit for sending to each peer, if there is one. */
  readonly bytesPerSecond?: (peer: PeerIdentity) => number | undefined;
  /** An exchange without progress for this long is restarted over a new connection; 60 s by default. */
  readonly stallMs?: number;
  /** Called when something fails with a peer, but not again for the same reason. */
  onError?(peer: PeerIdentity, reason: string): void;
  /** Called when exchanges with a peer have failed for a while, and when they work again. */
  onLastingFailure?(key: string, news: string): void;
}

/** The callbacks with which a replica opens and closes its streams by itself. */
export interface OverlayOptions {
  overlayOf(keys: readonly string[]): Overlay;
  connect(peer: PeerIdentity, signal: AbortSignal): Promise<Duplex>;
  /** The number of records that this node has written. */
  written(): number;
  /** Called with the new heads after a change that came over none of the streams. */
  onLocalChange(has: string): void;
}

/** How a stream came about. */
export interface StreamOrigin {
  readonly isDialled?: boolean;
}

/**
 * Two streams in opposite directions within this time count as dialled simultaneously. A later second stream
 * means that the peer has given up the first.
 */
const SIMULTANEOUS_MS = 5000;
/** How many authorities are asked to confirm a state transfer. */
const CONFIRMERS = 2;

/**
 * Keeps this node's replica of a volume equal to those of the other nodes that hold it.
 *
 * Replicas tell each other their *heads*, a summary of the records that they have. If those differ, an
 * exchange sends the missing records. `StreamSchedule` decides when and with whom, without any I/O, so that
 * it can be simulated. This class carries out its decisions. Start at `meet`, which serves one stream.
 */
export class AntiEntropy implements Disposable {
  readonly #options: AntiEntropyOptions;
  readonly #schedule: StreamSchedule;
  readonly #met = new ConnectedPeers();
  readonly #holders: Holders;
  /** The volume's id, the same for all replicas. */
  readonly volume: string;
  readonly #confirmation: StateConfirmation;
  readonly #requests: PeerRequests;
  readonly #failures = new LastingFailures((key, news) => this.#options.onLastingFailure?.(key, news));
  readonly #healing = new Healing();
  readonly #subscriptions: readonly (() => void)[];
  readonly survey: Survey;
  readonly #stalls: Stalls;
  #lacking = 0;
  #written: number | undefined;
  #isOnDemand = false;
  #rights: Rights | undefined;
  #has = "";
  #seq = -1;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(options: AntiEntropyOptions) {
    this.#options = options;
    const { store, self, overlay } = options;
    const overlayOf = overlay?.overlayOf ?? (() => new Map([[self.key, []]]));
    this.#schedule = new StreamSchedule({ self: self.key, overlayOf, random: Math.random });
    const holders = this.#holders = new Holders({
      schedule: this.#schedule,
      met: this.#met,
      connect: (peer, signal) => overlay!.connect(peer, signal),
      serve: (peer, stream) => this.meet(peer, stream, { isDialled: true }),
      onFailed: (peer, { reason, isPaused }, isNew) => {
        if (reason !== undefined && isNew) options.onError?.(peer, reason);
        this.#schedule.failed(peer.key, performance.now(), isPaused);
        this.#chooseConfirmers();
        this.#runDue();
      },
    });
    this.volume = String(store.index.meta("volume"));
    this.survey = new Survey({
      store,
      met: this.#met,
      holders,
      folders: options.folders,
      isDamaged: () => this.#healing.isWanted,
      isDenied: () => this.unconfirmed?.deniedBy !== undefined,
    });
    this.#stalls = new Stalls({
      met: this.#met,
      stallMs: options.stallMs,
      has: () => this.#has,
      isActive: (key) => this.#schedule.isActive(key),
      onSilent: (met, reason) => this.#reportError(met, reason),
    });
    this.#confirmation = new StateConfirmation({
      store,
      onAgain: () => {
        for (const met of this.#met) this.#confirm(met);
      },
      onDenied: ({ from, deniedBy }) =>
        this.#options.onError?.(
          options.self,
          `The state of this copy came from ${from}, and ${deniedBy} has something else: subscribe anew`,
        ),
    });
    this.#requests = new PeerRequests({
      sync: (met, open) => this.#follow(met, open),
      rejoin: (met, request) => this.#rejoins(met, request),
      isTrusted: (peer) => this.#isTrusted(peer),
      // Admitting a replica writes a record. A reader does so only for a writer, which can pass the record on: a lost sharer's
      // successor.
      mayAdmit: (peer, key) =>
        (!this.#rights?.isReader || this.#isTrusted(peer)) && options.mayAdmit?.(peer, key) === true,
    });
    this.#heads();
    this.#subscriptions = [
      store.events.records.subscribe(() => {
        this.survey.own.renewed();
        if (store.index.seq === this.#seq) return;
        this.#heads();
        this.#runDue();
      }),
      store.state.waking.subscribe((isLocal) => {
        this.#schedule.announce(isLocal, performance.now());
        this.#runDue();
      }),
      store.events.wanted.subscribe((search) => openFetchChannels({ met: this.#met, holders }, search)),
      store.events.closing.subscribe(() => this[Symbol.dispose]()),
      store.events.damaged.subscribe(() => {
        if (!this.#healing.found(performance.now())) return;
        this.#tellSchedule();
        this.#schedule.want(performance.now());
        this.#runDue();
      }),
    ];
  }

  /** Sets the write rights for future records. Accepted records stay. */
  allow(rights: Rights): void {
    this.#rights = rights;
    this.#options.store.allow(rights);
    this.#schedule.allowed();
    this.#runDue();
  }

  /**
   * Sets the other holders that are online. `denied` has the keys of those that this node may not sync with.
   */
  setHolders(holders: readonly PeerIdentity[], denied: readonly string[] = []): void {
    if (this.#isClosed) return;
    this.#holders.set(holders, denied);
    this.#chooseConfirmers();
    this.#hurry();
    this.#runDue();
  }

  /** A holder has gossiped its heads. Returns whether they are ahead of this replica's. */
  gossiped(key: string, has: string): boolean {
    const isAhead = this.#schedule.gossiped(key, has, performance.now());
    this.#runDue();
    return isAhead;
  }

  /** Why an online holder refused a stream when it was last dialled. */
  refusalOf(key: string): Refusal | undefined {
    return this.#holders.dials.refusalOf(key);
  }

  /** True once it or its volume has been closed. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Serves a stream to a peer until it ends, for anti-entropy or for the peer's first copy. Protocol
   * violations go to `onError`.
   */
  async meet(peer: PeerIdentity, stream: Duplex, origin: StreamOrigin = {}): Promise<void> {
    const link = new PeerLink(stream, () => this.#options.bytesPerSecond?.(peer));
    if (this.#isClosed) return link.close();
    const met = this.#met.with(peer);
    const leads = this.#options.self.key < peer.key;
    const told = this.#heads();
    const connection: PeerConnection = new PeerConnection({
      ...this.#options.overlay &&
        { hello: { has: told, isOnDemand: this.#isOnDemand, ...this.survey.traits } },
      link,
      store: this.#options.store,
      volume: this.volume,
      isFirst: leads,
      has: () => this.#heads(),
      holding: () => this.survey.answer(),
      choice: () => {
        const { traits } = this.survey;
        return { contents: this.#isOnDemand || traits.isThin ? "on-demand" : "whole", ...traits };
      },
      onHas: (news) => {
        const { has, contents } = news;
        if (contents) this.survey.choices.note(peer.key, contents, news, "hasAll" in news);
        this.#schedule.used(peer.key, performance.now());
        // Hints leave out what a third peer promised to tell, so this may be the first news.
        if (met.has !== has) this.#heard(met, { has, told: [], lacks: false, isQuiet: true });
      },
      onHello: (hello) => {
        if (hello.isPaused) {
          this.#holders.dials.paused(peer.key);
          connection.close();
        } else if (!hello.isNew) this.#onHello(met, connection, { ...origin, hello, told });
      },
      onKnown: (known) => this.#heard(met, { ...known, told: this.#met.keysOf(known.told) }),
      onTree: (tree) => {
        this.#schedule.used(peer.key, performance.now());
        this.#confirmation.heard(met.asked, tree, this.#isAuthority(peer))
          .then(() => this.#chooseConfirmers(), (thrown) => this.#reportError(met, reasonOf(thrown)));
      },
      onOpen: (open) => this.#requests.answer(met, open, leads),
    });
    met.open.add(connection);
    try {
      await connection.serve();
    } catch (thrown) {
      // Only protocol violations are reported, not lost connections.
      if (errnoOf(thrown) === Errno.EINVAL) this.#reportError(met, reasonOf(thrown));
    } finally {
      this.#left(met, connection);
    }
  }

  /** The state transfer that no authority has confirmed yet, if any. */
  get unconfirmed(): Unconfirmed | undefined {
    return this.#confirmation.unconfirmed;
  }

  /** The state of each connected peer. */
  peers(): PeerState[] {
    return this.survey.peers();
  }

  /** Asks all peers for the contents that this replica should have and lacks. */
  wantContents(): void {
    this.#seq = -1;
    this.#heads();
    this.#runDue();
  }

  /** Ends the connections. What was acknowledged stays. */
  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#hurry();
    clearTimeout(this.#timer);
    this.#holders[Symbol.dispose]();
    this.#confirmation[Symbol.dispose]();
    this.survey.own.close();
    this.#stalls[Symbol.dispose]();
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    for (const { open } of this.#met) for (const connection of open) connection.close();
  }

  /** A peer with a replica has said hello. The connection replaces any earlier one, unless both sides dialled at once. */
  #onHello(
    met: ConnectedPeer,
    connection: PeerConnection,
    { hello, told, isDialled = false }: StreamOrigin & { hello: PeerHello; told: string },
  ): void {
    const { peer, opening, connections } = met;
    const { self, overlay } = this.#options;
    const nowMs = performance.now();
    const isHeld = overlay === undefined || hello.has === undefined;
    this.#holders.dials.greeted(peer.key);
    if (hello.has !== undefined) {
      this.survey.choices.note(peer.key, hello.isOnDemand ? "on-demand" : "whole", hello);
    }
    if (!isHeld) {
      const isSimultaneous = connections.some(({ isGone }) => !isGone) && opening?.isDialled === !isDialled &&
        nowMs < opening.atMs + SIMULTANEOUS_MS;
      // Both sides keep the stream that the lower key dialled.
      if (isSimultaneous && isDialled !== self.key < peer.key) return connection.close();
      for (const earlier of connections.splice(0)) earlier.close();
    }
    met.opening = isHeld ? undefined : { isDialled, atMs: nowMs };
    connections.push(connection);
    // This supersedes any exchange on an earlier connection.
    met.turn++;
    met.isExchanging = false;
    met.reason ??= this.#stalls.reasonOf(peer);
    this.#schedule.opened(peer.key, { has: hello.has, told, isOnDemand: hello.isOnDemand, isHeld }, nowMs);
    if (hello.has !== undefined) this.#compared(met, hello.has);
    this.#hurry();
    this.#runDue();
  }

  #heard(met: ConnectedPeer, hint: Hint): void {
    this.#schedule.heard(met.peer.key, hint, performance.now());
    this.#compared(met, hint.has);
    if (hint.wakes && !this.#isClosed) this.#options.store.state.wake();
    this.#runDue();
  }

  #compared(met: ConnectedPeer, has: string): void {
    met.has = has;
    if (has === this.#has) {
      met.equalMs = Date.now();
      met.refused = undefined;
    }
    this.#confirm(met);
  }

  #left(met: ConnectedPeer, connection: PeerConnection): void {
    const wasInUse = met.connections.at(-1) === connection;
    this.#met.left(met, connection);
    if (met.connections.length === 0) this.#schedule.closed(met.peer.key, performance.now());
    // The last hint may have been lost with it.
    else if (wasInUse) met.connections.at(-1)!.tell({ ...this.#hint(met.peer.key), lacks: true });
    this.#hurry();
    this.#runDue();
  }

  /** Changes are applied sooner while some holder waits for them. */
  #hurry(): void {
    this.#options.store.isHurried = !this.#isClosed && this.#holders.isAny;
  }

  /** An unconfirmed state needs an authority with equal heads, and the tree may have no branch to one. */
  #chooseConfirmers(): void {
    const { unconfirmed } = this;
    const keys = unconfirmed === undefined || unconfirmed.deniedBy !== undefined
      ? []
      : this.#schedule.sources().filter((key) => this.#isAuthority(this.#holders.get(key)!));
    this.#schedule.need(keys.slice(0, CONFIRMERS));
  }

  /** Returns the current heads, and passes a change of them to the schedule. */
  #heads(): string {
    if (this.#isClosed) return this.#has;
    const { store: { index }, overlay } = this.#options;
    if (index.seq === this.#seq) return this.#has;
    const before = { has: this.#has, lacking: this.#lacking, written: this.#written };
    this.#seq = index.seq;
    this.#has = index.heads();
    this.#lacking = index.wanted();
    this.#written = overlay?.written();
    this.#isOnDemand = index.meta("contents") === "on-demand";
    // Records that `lux9 sync` has brought count as local too.
    const isLocal = before.has !== "" && this.#has !== before.has &&
      (this.#written !== before.written || ![...this.#met].some(({ isExchanging }) => isExchanging));
    this.#tellSchedule(isLocal);
    if (this.#lacking > before.lacking) this.#schedule.want(performance.now());
    if (isLocal) overlay?.onLocalChange(this.#has);
    return this.#has;
  }

  #tellSchedule(isLocal = false): void {
    this.#schedule.changed({
      has: this.#has,
      isLocal,
      isOnDemand: this.#isOnDemand,
      lacks: this.#lacking > 0,
      isDamaged: this.#healing.isWanted,
    }, performance.now());
  }

  /** Runs the actions that are due, and sets the timer for the next. */
  #runDue(): void {
    if (this.#isClosed) return;
    const { now, nextMs } = this.#schedule.due(performance.now());
    for (const action of now) {
      if (action.act === "dial") {
        void this.#holders.dials.dial(this.#holders.get(action.peer)!);
        continue;
      }
      const met = this.#met.get(action.peer);
      const connection = met.connections.at(-1)!;
      if (action.act === "tell") connection.tell({ ...action.hint, told: toldOf(action.hint.told) });
      else if (action.act === "exchange") void this.#exchange(met, connection);
      else if (!connection.hasChannels && !met.isExchanging) connection.close();
    }
    this.#stalls.watch();
    clearTimeout(this.#timer);
    if (nextMs === Infinity) return;
    this.#timer = setTimeout(
      () => this.#runDue(),
      Math.min(Math.max(1, nextMs - performance.now()), 2 ** 30),
    ).unref();
  }

  #hint(key: string): { has: string; told: string[] } {
    return { has: this.#has, told: toldOf(this.#schedule.toldWith(key)) };
  }

  /** Accepts an exchange that the peer begins; undefined if another exchange is bringing the same records. */
  #follow(met: ConnectedPeer, { has, told }: Extract<PeerOpen, { do: "sync" }>): ExchangePart | undefined {
    met.has = has;
    this.#schedule.heard(
      met.peer.key,
      { has, told: this.#met.keysOf(told), lacks: false },
      performance.now(),
    );
    if (this.#schedule.declines(met.peer.key, has, performance.now())) return undefined;
    const turn = this.#began(met);
    return {
      request: this.#syncRequest(met),
      ...this.#stalls.limitsFor(met.peer),
      onIdle: () => this.#idled(met),
      onMessage: () => met.movedMs = performance.now(),
      onDone: (outcome) => this.#ended(met, outcome, turn),
    };
  }

  #rejoins(met: ConnectedPeer, request: "rejoin" | "state"): ExchangePart {
    met.needsStateTransfer = false;
    const turn = this.#began(met);
    return {
      request: { do: request },
      onMessage: () => met.movedMs = performance.now(),
      onDone: (outcome) => {
        this.#rejoined(met, outcome);
        this.#ended(met, outcome, turn);
      },
    };
  }

  #isAuthority(peer: PeerIdentity): boolean {
    return this.#options.isAuthority?.(peer) ?? true;
  }

  /** If the peer is an authority with equal heads, it can confirm a state transfer. */
  #confirm(met: ConnectedPeer): void {
    if (met.has === this.#has && this.#isAuthority(met.peer)) this.#confirmation.equal(met.asked, met.has);
  }

  /** Marks the state as unconfirmed if it has just come from a peer that is no authority. */
  #rejoined({ peer }: ConnectedPeer, { own }: Outcome): void {
    if (own !== undefined && "rejoined" in own && !this.#isAuthority(peer)) {
      this.#confirmation.took(peer.name);
      this.#chooseConfirmers();
    }
  }

  /** A state transfer is taken only from a writer: a reader could use one to change the volume. */
  #isTrusted({ key }: PeerIdentity): boolean {
    return this.#rights?.changers.has(key) ?? true;
  }

  /**
   * Builds the request for an ordinary exchange. It settles no open files, because a file that is written
   * continuously would then get a version every second.
   */
  #syncRequest(met: ConnectedPeer): Partial<ExchangeRequest> {
    met.isHealing = this.#healing.isWanted;
    const isBrief = !this.#schedule.relaysStatements(met.peer.key, performance.now());
    // A folder keeps its old file until the new one is whole. A mount would show a file that cannot be read offline.
    const yields = this.#options.store.folders > 0;
    return {
      do: "sync",
      yields,
      name: this.#options.self.name,
      peer: met.peer.key,
      heals: met.isHealing,
      isBrief,
    };
  }

  /** Returns the turn to pass to `#ended`. */
  #began(met: ConnectedPeer): number {
    met.isExchanging = true;
    met.movedMs = performance.now();
    this.#schedule.began(met.peer.key, performance.now());
    return ++met.turn;
  }

  #idled(met: ConnectedPeer): void {
    this.#schedule.idled(met.peer.key);
    this.#runDue();
  }

  #ended(met: ConnectedPeer, outcome: Outcome, turn: number): void {
    // The connection has ended meanwhile, and a newer one may have replaced it.
    if (turn !== met.turn || !this.#met.has(met)) return;
    const now = this.#heads();
    met.isExchanging = false;
    met.needsStateTransfer = needsStateTransfer(outcome);
    const has = isDone(outcome) ? outcome.peer.has : undefined;
    if (met.isHealing) {
      this.#healing.ended(outcome, met.peer.key, this.#holders.sources(), performance.now());
      this.#tellSchedule();
    }
    if (has !== undefined) {
      met.has = has;
      met.reason = undefined;
      met.refused = refusedRecords(outcome, met.peer.name, met.refused);
      if (has === now) met.equalMs = Date.now();
    }
    const reason = whyNotDone(outcome);
    const isStalled = outcome.stalledMs !== undefined;
    const isConnected = met.connections.some(({ isGone }) => !isGone);
    if (reason !== undefined && (isConnected || isStalled)) this.#reportError(met, reason);
    if (has !== undefined) this.#failures.succeeded(met.peer.key);
    else if ((isConnected || isStalled) && outcome.peer.failed !== "later") {
      this.#failures.failed(met.peer.key, reason ?? met.reason, performance.now());
    }
    if (isStalled) this.#stalls.restart(met);
    else if (has !== undefined) this.#stalls.forget(met.peer);
    this.#confirm(met);
    this.#schedule.ended(met.peer.key, has, performance.now(), outcome.peer.failed === "later");
    const hasPutOff = outcome.own && "ended" in outcome.own && outcome.own.summary.putOff > 0;
    if (hasPutOff && !this.#isOnDemand && this.#lacking > 0) {
      this.#schedule.want(performance.now(), met.peer.key);
    }
    this.#runDue();
  }

  async #exchange(met: ConnectedPeer, connection: PeerConnection): Promise<void> {
    const turn = this.#began(met);
    const outcome = await leadExchange(connection, {
      next: () => ({ open: { do: "sync", ...this.#hint(met.peer.key) }, request: this.#syncRequest(met) }),
      limits: this.#stalls.limitsFor(met.peer),
      mayRejoin: this.#isTrusted(met.peer),
      onRejoined: (outcome) => this.#rejoined(met, outcome),
      onIdle: () => this.#idled(met),
      onMessage: () => met.movedMs = performance.now(),
    });
    this.#ended(met, outcome, turn);
  }

  #reportError(met: ConnectedPeer, reason: string): void {
    if (met.reason === reason) return;
    met.reason = reason;
    this.#options.onError?.(met.peer, reason);
  }
}

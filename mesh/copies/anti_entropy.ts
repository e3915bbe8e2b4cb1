import { type Duplex, Errno, errnoOf, reasonOf } from "../../9p/mod.ts";
import type { Rights, VolumeStore } from "../../state/volume/mod.ts";
import type { Wish } from "../../state/worker/mod.ts";
import { AntiEntropySchedule } from "./schedule/anti_entropy_schedule.ts";
import { Healing } from "./healing.ts";
import type { PeerState } from "./holding/peer_states.ts";
import { Survey } from "./holding/survey.ts";
import { leadExchange } from "./lead_exchange.ts";
import { type ConnectedPeer, ConnectedPeers, type PeerIdentity, toldOf } from "./connected_peers.ts";
import { StateConfirmation } from "./state_confirmation.ts";
import type { Unconfirmed } from "./unconfirmed.ts";
import { isDone, whyNotDone } from "./outcome.ts";
import { type ExchangePart, type Outcome, PeerConnection } from "./wire/peer_connection.ts";
import type { PeerKnown, PeerOpen } from "./wire/peer_frames.ts";
import { needsStateTransfer, PeerRequests } from "./peer_requests.ts";
import { PeerLink } from "./wire/peer_link.ts";
import { Stalls } from "./stalls.ts";

export interface AntiEntropyOptions {
  readonly store: VolumeStore;
  /** This node as a member. */
  readonly self: PeerIdentity;
  /**
   * Whether the peer may make a clone that signs with this volume key (64 hexadecimal digits), having vouched for it.
   * Default: no.
   */
  mayAdmit?(peer: PeerIdentity, volumeKey: string): boolean;
  /** Whether the peer is an authority, whose tree can confirm a state transfer. Default: every peer is. */
  isAuthority?(peer: PeerIdentity): boolean;
  /** The current limit for sending to each peer, if there is one. */
  readonly bytesPerSecond?: () => number | undefined;
  /** An exchange without progress for this long is restarted over a new connection; 60 s by default. */
  readonly stallMs?: number;
  /** Called when something fails with a peer, but not again for the same reason. */
  onTrouble?(peer: PeerIdentity, reason: string): void;
}

/** An idle channel for reads on demand is closed after this long. */
const FETCH_MS = 30_000;

/** Keeps this node's replica of a volume equal to those of its peers, over one stream to each. */
export class AntiEntropy implements Disposable {
  readonly #options: AntiEntropyOptions;
  readonly #schedule = new AntiEntropySchedule({ random: Math.random });
  readonly #met = new ConnectedPeers();
  /** The volume's id, the same for all replicas. */
  readonly volume: string;
  readonly #confirmation: StateConfirmation;
  readonly #requests: PeerRequests;
  readonly #healing = new Healing();
  readonly #subscriptions: readonly (() => void)[];
  readonly survey: Survey;
  readonly #stalls: Stalls;
  #lacking = 0;
  #rights: Rights | undefined;
  #has = "";
  #seq = -1;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(options: AntiEntropyOptions) {
    this.#options = options;
    const { store } = options;
    this.volume = String(store.index.meta("volume"));
    this.survey = new Survey({
      ...{ store, met: this.#met, isDamaged: () => this.#healing.isWanted },
      isDenied: () => this.unconfirmed?.deniedBy !== undefined,
    });
    this.#stalls = new Stalls({
      ...{ met: this.#met, stallMs: options.stallMs, has: () => this.#has },
      onSilent: (met, reason) => this.#trouble(met, reason),
    });
    this.#confirmation = new StateConfirmation({
      store,
      onAgain: () => {
        for (const met of this.#met) this.#confirm(met);
      },
      onDenied: ({ from, deniedBy }) =>
        this.#options.onTrouble?.(
          options.self,
          `The state of this copy came from ${from}, and ${deniedBy} has something else: subscribe anew`,
        ),
    });
    this.#requests = new PeerRequests({
      sync: (met, open) => this.#follow(met, open),
      rejoin: (met, wish) => this.#rejoins(met, wish),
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
      store.events.wanted.subscribe(() => this.#fetch()),
      store.events.closing.subscribe(() => this[Symbol.dispose]()),
      store.events.damaged.subscribe(() => {
        if (!this.#healing.found(performance.now())) return;
        this.#schedule.want();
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

  /** True once it or its volume has been closed. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Runs anti-entropy with a peer until the stream ends, or serves it a first copy. If both sides dialled at once, a peer
   * has two streams for a moment. Protocol violations go to `onTrouble`.
   */
  async meet(peer: PeerIdentity, stream: Duplex): Promise<void> {
    const link = new PeerLink(stream, this.#options.bytesPerSecond);
    if (this.#isClosed) return link.close();
    const met = this.#met.with(peer);
    const leads = this.#options.self.key < peer.key;
    const connection: PeerConnection = new PeerConnection({
      ...{ link, store: this.#options.store, volume: this.volume, isFirst: leads },
      has: () => this.#heads(),
      holding: () => this.survey.answer(),
      onHas: (has) => {
        // Hints leave out what a third peer promised to tell, so this may be the first news.
        if (met.has !== has) this.#heard(met, { has, told: [], lacks: false });
      },
      onHello: ({ isNew }) => {
        // A peer without a replica only fetches its first copy.
        if (isNew) return;
        met.connections.push(connection);
        // This supersedes any exchange on an earlier connection.
        met.turn++;
        met.isExchanging = false;
        met.reason ??= this.#stalls.reasonOf(peer);
        this.#schedule.met(peer.key, leads, performance.now());
        this.#options.store.isHurried = true;
        this.#runDue();
      },
      onKnown: (known) => this.#heard(met, known),
      onTree: (tree) => {
        this.#confirmation.heard(met.asked, tree, this.#isAuthority(peer)).catch((thrown) =>
          this.#trouble(met, reasonOf(thrown))
        );
      },
      onOpen: (open) => this.#requests.answer(met, open, leads),
    });
    met.open.add(connection);
    try {
      await connection.serve();
    } catch (thrown) {
      // Only protocol violations are reported, not lost connections.
      if (errnoOf(thrown) === Errno.EINVAL) this.#trouble(met, reasonOf(thrown));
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
    clearTimeout(this.#timer);
    this.#confirmation[Symbol.dispose]();
    this.survey.own.close();
    this.#stalls[Symbol.dispose]();
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    for (const { open } of this.#met) for (const connection of open) connection.close();
  }

  #heard(met: ConnectedPeer, { has, told, lacks }: PeerKnown): void {
    met.has = has;
    this.#schedule.heard(met.peer.key, has, this.#met.keysOf(told), lacks, performance.now());
    this.#confirm(met);
    this.#runDue();
  }

  #left(met: ConnectedPeer, connection: PeerConnection): void {
    const wasInUse = met.connections.at(-1) === connection;
    this.#met.left(met, connection);
    if (met.connections.length === 0) this.#schedule.left(met.peer.key, performance.now());
    // The last hint may have been lost with it.
    else if (wasInUse) met.connections.at(-1)!.tell({ ...this.#hint(met.peer.key), lacks: true });
    if (this.#met.size === 0) this.#options.store.isHurried = false;
    this.#runDue();
  }

  /** Returns the current heads, and passes a change of them to the schedule. */
  #heads(): string {
    if (this.#isClosed) return this.#has;
    const { index } = this.#options.store;
    if (index.seq !== this.#seq) {
      this.#seq = index.seq;
      this.#has = index.heads();
      const lacking = index.lacking();
      this.#schedule.changed(this.#has, lacking > 0);
      if (lacking > this.#lacking) this.#schedule.want();
      this.#lacking = lacking;
    }
    return this.#has;
  }

  /** Runs the actions that are due, and sets the timer for the next. */
  #runDue(): void {
    if (this.#isClosed) return;
    const { now, nextMs } = this.#schedule.due(performance.now());
    for (const { peer: key, act, lacks } of now) {
      const met = this.#met.get(key);
      const connection = met.connections.at(-1)!;
      if (act === "exchange") void this.#exchange(met, connection);
      else connection.tell({ ...this.#hint(key), lacks: lacks ?? this.#healing.isWanted });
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
    this.#schedule.heard(met.peer.key, has, this.#met.keysOf(told), false, performance.now());
    if (this.#schedule.brings(has, performance.now())) return undefined;
    const turn = this.#began(met);
    return {
      wish: this.#sync(met),
      ...this.#stalls.limitsFor(met.peer),
      onIdle: () => this.#idled(met),
      onDone: (outcome) => this.#ended(met, outcome, turn),
    };
  }

  #rejoins(met: ConnectedPeer, wish: "rejoin" | "state"): ExchangePart {
    met.needsStateTransfer = false;
    const turn = this.#began(met);
    return {
      wish: { do: wish },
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
    }
  }

  /** A state transfer is taken only from a writer: a reader could use one to change the volume. */
  #isTrusted({ key }: PeerIdentity): boolean {
    return this.#rights?.changers.has(key) ?? true;
  }

  /**
   * The command for an ordinary exchange. It settles no open files, or a file that is written continuously would get a
   * version every second.
   */
  #sync(met: ConnectedPeer): Partial<Wish> {
    met.isHealing = this.#healing.isWanted;
    return { do: "sync", name: this.#options.self.name, peer: met.peer.key, heals: met.isHealing };
  }

  /** Returns the turn to pass to `#ended`. */
  #began(met: ConnectedPeer): number {
    met.isExchanging = true;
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
    met.isExchanging = false;
    met.needsStateTransfer = needsStateTransfer(outcome);
    const has = isDone(outcome) ? outcome.peer.has : undefined;
    const now = this.#heads();
    if (met.isHealing) this.#healing.ended(outcome, this.#met.size - 1, performance.now());
    if (has !== undefined) {
      met.has = has;
      met.reason = undefined;
      if (has === now) met.equalMs = Date.now();
    }
    const reason = whyNotDone(outcome);
    const isStalled = outcome.stalledMs !== undefined;
    const isConnected = met.connections.some(({ isGone }) => !isGone);
    if (reason !== undefined && (isConnected || isStalled)) this.#trouble(met, reason);
    if (isStalled) this.#stalls.restart(met);
    else if (has !== undefined) this.#stalls.forget(met.peer);
    this.#confirm(met);
    this.#schedule.ended(met.peer.key, has, performance.now());
    this.#runDue();
  }

  async #exchange(met: ConnectedPeer, connection: PeerConnection): Promise<void> {
    const turn = this.#began(met);
    const outcome = await leadExchange(connection, {
      next: () => ({ open: { do: "sync", ...this.#hint(met.peer.key) }, wish: this.#sync(met) }),
      limits: this.#stalls.limitsFor(met.peer),
      mayRejoin: this.#isTrusted(met.peer),
      onRejoined: (outcome) => this.#rejoined(met, outcome),
      onIdle: () => this.#idled(met),
    });
    this.#ended(met, outcome, turn);
  }

  /** Opens a channel to each peer for reads on demand. Resolves when all are ready or have failed. */
  async #fetch(): Promise<void> {
    await Promise.all([...this.#met].map((met) => {
      const connection = met.connections.at(-1);
      if (connection === undefined) return;
      return met.fetching ??= new Promise<void>((begun) => {
        connection.exchange({ do: "fetch" }, { wish: { do: "fetch" }, onBegun: begun, silentMs: FETCH_MS })
          .finally(() => {
            met.fetching = undefined;
            begun();
          });
      });
    }));
  }

  #trouble(met: ConnectedPeer, reason: string): void {
    if (met.reason === reason) return;
    met.reason = reason;
    this.#options.onTrouble?.(met.peer, reason);
  }
}

import { type Duplex, formatAddress, NineError, parseAddress, reasonOf } from "../../9p/mod.ts";
import { Identity, type Incoming, isKey, Listener, Lobby } from "../tls/mod.ts";
import { AddressBook } from "./address_book.ts";
import { Admission } from "./admission.ts";
import { CallBacks } from "./call_back.ts";
import { Detours } from "./detours.ts";
import { Discovery } from "./discovery.ts";
import { type Entrance, entrancesBy, isOpenToAll, readEntrances } from "./entrances.ts";
import { type About, TWINS_MAX } from "./link/held_frames.ts";
import type { AnyKind } from "./kinds.ts";
import { Listeners } from "./listeners.ts";
import { Pair } from "./link/pair.ts";
import { Reachability } from "./reachability.ts";
import { Routes } from "./routes.ts";
import type { Key, Kind, NetCheck, NetOptions, Peer } from "./types.ts";

/** How long a connection has to prove its key. */
const PROOF_MS = 10_000;
/** The limits for connections that have proven no key yet: in all, and from one host. */
const LOBBY = { total: 256, perHost: 32 };
const BEAT_MS = 1000;
/** The interval, in beats, at which absent members are looked for by multicast DNS. */
const ASK_BEATS = 30;
/** The interval, in beats, at which a failed listener is opened again. */
const LISTEN_BEATS = 2;
/** The most non-members whose addresses are kept. */
const STRANGERS_MAX = 64;
/** The interval, in beats, at which changed addresses are sent to members. */
const ABOUT_BEATS = 10;
/** If the wall clock has run this far ahead of the monotonic one, the machine has slept. */
const SLEPT_MS = 5000;
/** The most other members in one `About`, and the most addresses of each. */
const OTHERS_MAX = 200;
const OTHERS_ADDRESSES_MAX = 4;
const ADDRESSES_MAX = 16;

/** Listens, and connects to the members that are allowed. Throws EINVAL for an invalid address. */
export async function startNet(options: NetOptions): Promise<Net> {
  const net = new Net(options);
  try {
    await net.discover();
    return net;
  } catch (thrown) {
    await net.close();
    throw thrown;
  }
}

/** This node's connections to the members of a mesh. */
export class Net implements AsyncDisposable {
  readonly #identity: Identity;
  readonly #lobby = new Lobby(LOBBY);
  readonly #listeners: Listeners;
  readonly #run = crypto.randomUUID();
  readonly #book = new AddressBook();
  readonly #pairs = new Map<Key, Pair>();
  readonly #admission: Admission;
  readonly #detours: Detours;
  readonly #callBacks = new CallBacks();
  /** The relays through which this node can join at an inviter that it cannot reach. */
  #entrances: { readonly key: Key; readonly entrances: readonly Entrance[] } | undefined;
  readonly #routes: Routes;
  readonly #reachability: Reachability;
  #discovery: Discovery | undefined;
  readonly #closing = new AbortController();
  readonly #beating: ReturnType<typeof setInterval>;
  #beats = 0;
  #isAboutDue = false;
  #isAskDue = false;
  #sleptMs = Date.now() - performance.now();

  constructor(readonly options: NetOptions) {
    this.#identity = new Identity(options.secret);
    const incoming: Incoming = {
      judge: (key, kind) => this.#admission.judge(key, kind),
      take: (key, kind, stream) => this.#admission.take(key, kind as AnyKind, stream),
      report: (report) => options.onReport?.(report),
    };
    this.#listeners = new Listeners({
      listen: options.listen,
      port: options.port,
      open: (host, port) =>
        new Listener(host, port, {
          ...incoming,
          identity: this.#identity,
          proofMs: PROOF_MS,
          lobby: this.#lobby,
        }),
      report: (message) => options.onReport?.({ message }),
    });
    this.#admission = new Admission({
      relays: options.relay !== false,
      pairs: this.#pairs,
      callBacks: this.#callBacks,
      closing: this.#closing.signal,
      detours: () => this.#detours,
      routes: () => this.#routes,
      onStream: (stream) => options.onStream(stream),
      report: (report) => options.onReport?.(report),
    });
    this.#detours = new Detours({
      secret: options.secret,
      pairs: this.#pairs,
      openCarrier: async (relay) => {
        const stream = await this.#routes.openDirect(relay, "libp2p");
        this.#admission.hold(relay, "libp2p", stream);
        return stream;
      },
      ...incoming,
    });
    this.#routes = new Routes({
      identity: this.#identity,
      book: this.#book,
      detours: this.#detours,
      callBacks: this.#callBacks,
      closing: this.#closing.signal,
      discovery: () => this.#discovery,
      isRelayed: (key) => this.#pairs.get(key)?.link?.isRelayed === true,
      callable: (key) => this.#pairs.get(key)?.calls ? this.#pairs.get(key)?.link : undefined,
      entrances: (key) => this.#entrances?.key === key ? this.#entrances.entrances : [],
      check: (key, kind) => this.#check(key, kind),
    });
    this.#reachability = new Reachability({
      identity: this.#identity,
      closing: this.#closing.signal,
      announce: options.announce ?? [],
      mapped: options.mapped,
      listeners: this.#listeners,
      links: () => this.#direct().map(({ link }) => link!),
    });
    this.#listeners.open();
    this.#beating = setInterval(() => this.#reporting(() => this.#beat()), this.#beatMs);
  }

  get key(): Key {
    return this.#identity.key;
  }

  get #beatMs(): number {
    return this.options.beatMs ?? BEAT_MS;
  }

  /** The port that was chosen for port 0. */
  get chosenPort(): number | undefined {
    return this.#listeners.chosenPort;
  }

  /** Why this node does not listen at an address. It keeps trying. */
  get listenFailure(): string | undefined {
    return this.#listeners.failure;
  }

  /** Keys that two processes use at once, as this node or a connected member sees it. This node's key may be among them. */
  twins(): Set<Key> {
    const told = [...this.#pairs.values()].flatMap((pair) => pair.toldTwins);
    return new Set([...this.#twinsSeen(), ...told]);
  }

  async discover(): Promise<void> {
    const { mdns = true, mesh } = this.options;
    if (!mdns) return;
    this.#discovery = await Discovery.start({
      key: this.key,
      mesh,
      on: mdns === true ? undefined : mdns,
      addresses: () => this.addresses(),
      onFound: (key, addresses) => this.#find(key, addresses),
      report: (message) => this.options.onReport?.({ message }),
    });
    this.#discovery?.announce();
    this.#discovery?.ask();
  }

  /**
   * Opens a stream to a member: directly if possible, else through a relay. The other end has proven that it holds `key`.
   *
   * Throws EHOSTUNREACH if the member cannot be reached now, EACCES if it refuses this node, ENOTCONN if the net is closed,
   * and the reason of `signal`.
   */
  async connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex> {
    const stream = await this.#routes.open(key, kind, signal);
    this.#admission.hold(key, kind, stream);
    return stream;
  }

  /** Sets the keys that may connect. All others lose their connections at once. */
  allow(keys: Iterable<Key>): void {
    if (this.#closing.signal.aborted) return;
    const allowed = new Set([...keys].filter((key) => isKey(key) && key !== this.key));
    for (const [key, pair] of [...this.#pairs]) {
      if (allowed.has(key)) continue;
      this.#pairs.delete(key);
      pair.close("It is no member any more");
    }
    for (const key of allowed) {
      if (this.#pairs.has(key)) continue;
      this.#pairs.set(key, this.#pair(key));
      this.#isAskDue = true;
    }
  }

  /** The members that are allowed, without this node. */
  peers(): Peer[] {
    return [...this.#pairs.values()].map(({ peer }) => peer);
  }

  /** Where others may reach this node: `tcp!host!port`, best first. */
  addresses(): string[] {
    return this.#reachability.addresses;
  }

  /**
   * The members through which a new node can join if it cannot reach this one, as `learn` takes them: `tcp!HOST!PORT!KEY`.
   * Empty if this node is publicly reachable, or no member relays.
   */
  entrances(): string[] {
    if (isOpenToAll(this.addresses())) return [];
    return entrancesBy(this.#direct().map(({ key, link }) => [key, link!] as const));
  }

  /** Adds addresses of `key` to the known ones. The one that last worked is tried first. */
  learn(key: Key, addresses: readonly string[]): void {
    const entrances = readEntrances(addresses);
    // Only a joining node needs them, for one invitation at a time.
    if (entrances.length > 0) this.#entrances = { key, entrances };
    for (const { key, address } of entrances) this.#book.learn(key, [formatAddress(address)]);
    if (!isKey(key) || key === this.key || !this.#book.learn(key, addresses)) return;
    const pair = this.#pairs.get(key);
    if (pair && pair.link?.isRelayed !== false) pair.retry();
  }

  async netcheck(): Promise<NetCheck> {
    return { ...await this.#reachability.check(), relays: this.#detours.relays };
  }

  /** Ends all connections, timers and Workers. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    clearInterval(this.#beating);
    this.#detours.close();
    this.#discovery?.close();
    this.#lobby.closeAll();
    this.#admission.close();
    for (const pair of this.#pairs.values()) pair.close("The node stops");
    await this.#listeners.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #pair(key: Key): Pair {
    return new Pair(key, {
      own: this.key,
      beatMs: this.#beatMs,
      dial: (signal, onlyDirect) =>
        onlyDirect ? this.#routes.openDirect(key, "hold", signal) : this.#routes.open(key, "hold", signal),
      about: (pair) => this.#about(pair),
      onAbout: (about) => this.#learnFrom(key, about),
      onTry: (addresses) => this.#reachability.try(key, addresses),
      onCall: (id, kind) => this.#admission.callBack(key, id, kind),
      onDecline: (id, reason) => this.#callBacks.decline(key, id, reason),
      onPeer: (peer) => {
        // The others learn from `About` which members this node can relay to.
        this.#isAboutDue = true;
        this.#reporting(() => this.options.onPeer?.(peer));
      },
    });
  }

  /** Throws if this node may not open such a stream. */
  #check(key: Key, kind: AnyKind): void {
    if (this.#closing.signal.aborted) throw new NineError("ENOTCONN", "The mesh is closed on this node");
    if (kind === "join" || this.#pairs.has(key)) return;
    throw new NineError("EACCES", `${key.slice(0, 8)} is no member of this mesh`);
  }

  /** Multicast DNS is unauthenticated, so only a few addresses of non-members are kept, for joining. */
  #find(key: Key, addresses: readonly string[]): void {
    if (this.#pairs.has(key) || this.#book.size < this.#pairs.size + STRANGERS_MAX) {
      this.learn(key, addresses);
    }
  }

  /** For work that a timer begins: an exception there would end the process. */
  #reporting(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.options.onReport?.({ message: reasonOf(thrown) });
    }
  }

  #twinsSeen(): Key[] {
    return [...this.#pairs.values()].filter(({ hasTwin }) => hasTwin).map(({ key }) => key);
  }

  #beat(): void {
    const sleptMs = Date.now() - performance.now();
    const hasSlept = sleptMs - this.#sleptMs > SLEPT_MS;
    this.#sleptMs = sleptMs;
    if (++this.#beats % LISTEN_BEATS === 0) this.#listeners.open();
    for (const pair of this.#pairs.values()) {
      if (hasSlept) pair.retry();
      pair.beat();
      if (this.#isAboutDue || this.#beats % ABOUT_BEATS === 0) pair.link?.tell(this.#about(pair));
    }
    this.#isAboutDue = false;
    const isAway = this.#pairs.size === 0 || [...this.#pairs.values()].some(({ link }) => !link);
    if (isAway && (hasSlept || this.#isAskDue || this.#beats % ASK_BEATS === 0)) this.#discovery?.ask();
    this.#isAskDue = false;
    for (const key of this.#detours.beat()) this.#pairs.get(key)?.retry();
  }

  #direct(): Pair[] {
    return [...this.#pairs.values()].filter(({ link }) => link && !link.isRelayed);
  }

  #about(pair: Pair): About {
    const others = this.#direct().filter((other) => other !== pair)
      .slice(0, OTHERS_MAX)
      .map(({ key }) => [key, this.#book.of(key).slice(0, OTHERS_ADDRESSES_MAX).map(formatAddress)] as const);
    return {
      addresses: this.addresses().slice(0, ADDRESSES_MAX),
      seen: pair.link?.isRelayed === false ? hostOf(pair.link.stream.address) : "",
      relays: this.options.relay !== false,
      others: Object.fromEntries(others),
      run: this.#run,
      twins: this.#twinsSeen().slice(0, TWINS_MAX),
    };
  }

  #learnFrom(key: Key, { addresses, others }: About): void {
    this.learn(key, addresses);
    for (const [other, theirs] of Object.entries(others)) {
      if (this.#pairs.has(other)) this.learn(other, theirs);
    }
  }
}

function hostOf(text: string): string {
  const address = parseAddress(text);
  return address.net === "tcp" ? address.host : "";
}

import { slowdown } from "../../../lib/time/slowdown.ts";
import { type Duplex, formatAddress, reasonOf } from "../../../9p/mod.ts";
import type { Link } from "../libp2p/mod.ts";
import { Identity, type Incoming, isKey } from "../tls/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { AddressBook } from "./address_book.ts";
import { Admission } from "./admission.ts";
import { CallBacks } from "./call_back.ts";
import type { Contact } from "./presence/contact.ts";
import { type Entrance, entrancesBy, isOpenToAll, readEntrances } from "./entrances.ts";
import { LinkRoutes } from "./link_routes.ts";
import { Presence } from "./presence/presence.ts";
import { PunchedPaths } from "./punch/punched_paths.ts";
import { Reachability } from "./reachability/reachability.ts";
import { Requests } from "./requests.ts";
import { Routes } from "./routes.ts";
import type { ConnectOptions, Gossip, Key, Kind, NetCheck, NetOptions, NetReport, Peer } from "./types.ts";
import { Discovery } from "./discovery.ts";
import { Transports } from "./transports.ts";
import { Witnesses } from "./reachability/witnesses.ts";
import { WayChecks } from "./presence/way_checks.ts";

const BEAT_MS = 1000;
/** The interval, in beats, at which a failed listener is opened again, and this node's addresses are looked at. */
const LISTEN_BEATS = 2;
/** If the wall clock has run this far ahead of the monotonic one, the machine has slept. */
const SLEPT_MS = 5000;

/**
 * This node's connections to the members of a mesh. It joins five layers, which are built in this order:
 *
 * 1. `Transports` and `Requests` exchange bytes with proven keys.
 * 2. `Presence` and `Discovery` know which members are online, and where.
 * 3. `Routes` opens outgoing streams: directly, by `LinkRoutes` or by `PunchedPaths`.
 * 4. `Admission` accepts or refuses incoming streams.
 * 5. `WayChecks` and `Reachability` test who can reach whom.
 *
 * A part is given the earlier parts that it uses. It reaches later ones only through the callbacks in its
 * `#new…` method, which it must not call from its constructor.
 */
export class Net implements AsyncDisposable {
  /** A newer libp2p connection has become a member's link. The earlier one stays for as long as it carries a stream. */
  readonly relinked = new Subscribers<[key: Key]>();
  /** New streams to this member take a direct route now, so running ones can leave the relay. */
  readonly betterRoute = new Subscribers<[key: Key]>();
  readonly gossip: Gossip;
  readonly #identity: Identity;
  /** A random name of this run, by which members notice a restart. */
  readonly #run = crypto.randomUUID();
  readonly #relays: boolean;
  readonly #beatMs: number;
  readonly #transports: Transports;
  readonly #book = new AddressBook();
  readonly #callBacks = new CallBacks();
  readonly #presence: Presence;
  readonly #discovery: Discovery;
  readonly #links: LinkRoutes;
  readonly #requests: Requests;
  readonly #admission: Admission;
  readonly #punched: PunchedPaths;
  readonly #routes: Routes;
  readonly #reachability: Reachability;
  readonly #checks: WayChecks;
  /** The relays through which this node can join at an inviter that it cannot reach. */
  #entrances: { readonly key: Key; readonly entrances: readonly Entrance[] } | undefined;
  readonly #closing = new AbortController();
  readonly #beating: ReturnType<typeof setInterval>;
  #beats = 0;
  #announced = "";
  #sleptMs = Date.now() - performance.now();
  readonly #report = (report: NetReport) => this.options.onReport?.(report);
  readonly #probe = (key: Key, signal?: AbortSignal) => this.#routes.probe(key, signal);
  readonly #incoming: Incoming = {
    judge: (key, kind) => this.#admission.judge(key, kind),
    take: (key, kind, stream) => this.#admission.take(key, kind, stream),
    report: this.#report,
  };

  /** Listens, and connects to the members that are allowed. Throws EINVAL for an invalid address. */
  constructor(readonly options: NetOptions) {
    this.#identity = new Identity(options.secret);
    this.#relays = options.relay !== false;
    this.#beatMs = options.beatMs ?? BEAT_MS;

    this.#transports = this.#newTransports();
    this.gossip = this.#transports.gossip;
    this.#requests = this.#newRequests();

    this.#presence = this.#newPresence();
    this.#discovery = this.#newDiscovery();

    this.#links = this.#newLinkRoutes();
    this.#punched = this.#newPunchedPaths();
    this.#routes = this.#newRoutes();

    this.#admission = this.#newAdmission();

    this.#checks = new WayChecks(this.#contacts, this.#probe);
    this.#reachability = this.#newReachability();

    this.#transports.listeners.open();
    this.#announce();
    this.#discovery.start();
    this.#beating = setInterval(() => this.#beat(), this.#beatMs);
  }

  get key(): Key {
    return this.#identity.key;
  }

  get #contacts(): ReadonlyMap<Key, Contact> {
    return this.#presence.members.contacts;
  }

  /** The port that was chosen for port 0. */
  get chosenPort(): number | undefined {
    return this.#transports.listeners.chosenPort;
  }

  /** Why this node does not listen at an address. It keeps trying. */
  get listenFailure(): string | undefined {
    return this.#transports.listeners.failure;
  }

  /** Keys that two processes use at once, as this node or a member that is there sees it. This node's key may be among them. */
  twins(): Set<Key> {
    return new Set([...this.#presence.twinsSeen, ...this.#presence.twinsTold]);
  }

  /**
   * Opens a stream to a member: directly if possible, else through a relay. The other end has proven that it holds `key`.
   *
   * Throws EHOSTUNREACH if the member cannot be reached now, EACCES if it refuses this node, ENOTCONN if the net is closed,
   * and the reason of `signal`.
   */
  async connect(key: Key, kind: Kind, signal?: AbortSignal, options?: ConnectOptions): Promise<Duplex> {
    const stream = await this.#routes.open(key, kind, signal, options);
    this.#admission.hold(key, kind, stream);
    return stream;
  }

  /** Sets the keys that may connect. All others lose their connections at once. */
  allow(keys: Iterable<Key>): void {
    if (this.#closing.signal.aborted) return;
    const allowed = new Set([...keys].filter((key) => isKey(key) && key !== this.key));
    const hasChanged = this.#presence.allow(allowed);
    // Also if the members are the same: a new role may open or close a topic.
    this.#transports.p2p.allow(allowed);
    if (!hasChanged || this.#presence.members.edges.size > 0) return;
    this.#discovery.querySoon(allowed.size);
  }

  /** Ends the open streams with a member, which may open new ones. */
  closeStreams(key: Key): void {
    this.#contacts.get(key)?.streams.close();
  }

  /** Tells the other members that `NetOptions.about` has changed. */
  aboutChanged(): void {
    this.#presence.changed();
  }

  /** The members that are allowed, without this node. */
  peers(): Peer[] {
    return [...this.#contacts.values()].map((contact) => this.#punched.peerOf(contact));
  }

  peer(key: Key): Peer | undefined {
    const contact = this.#contacts.get(key);
    return contact && this.#punched.peerOf(contact);
  }

  /** The time since a byte came on any stream with the member. */
  silentMs(key: Key): number {
    return performance.now() - (this.#contacts.get(key)?.streams.heardAt ?? -Infinity);
  }

  /** `NetOptions.about` of a member that is there, as it came. */
  about(key: Key): unknown {
    const peer = this.peer(key);
    return peer && peer.way !== "away" ? this.#presence.records.states.get(key)?.about : undefined;
  }

  /** Tries a direct stream to the members that are there and `isUnchecked`. Never throws. */
  checkWays(): Promise<void> {
    return this.#checks.run();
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
    const { members, records: { states } } = this.#presence;
    return entrancesBy(members.direct.map(({ key }) => [key, states.get(key)]));
  }

  /** Adds addresses of `key` to the known ones. The one that last worked is tried first. */
  learn(key: Key, addresses: readonly string[]): void {
    const entrances = readEntrances(addresses);
    // Only a joining node needs them, for one invitation at a time.
    if (entrances.length > 0) this.#entrances = { key, entrances };
    for (const { key, address } of entrances) this.#book.learn(key, [formatAddress(address)]);
    if (this.#contacts.has(key)) this.#presence.learn(key, addresses);
    else if (isKey(key) && key !== this.key) this.#book.learn(key, addresses);
  }

  async netcheck(): Promise<NetCheck> {
    const [checked, relayed] = await Promise.all([this.#reachability.check(), this.#punched.check()]);
    this.#announce();
    const relays = [...this.#transports.p2p.links.values()].flatMap(({ relay }) => relay ?? []);
    return { ...checked, relays: [...new Set(relays)], relayed };
  }

  /** Ends all connections, timers and Workers. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    clearInterval(this.#beating);
    // The port closes first: a neighbour whose link ends looks there whether this node has stopped.
    const listeners = this.#transports.stopListening();
    this.#admission.close();
    this.#presence.close();
    await Promise.all([listeners, this.#transports.p2p.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Returns whether this node's addresses have changed. */
  #announce(): boolean {
    const addresses = this.addresses();
    if (addresses.join() === this.#announced || this.#closing.signal.aborted) return false;
    this.#announced = addresses.join();
    this.#transports.p2p.announce(addresses);
    this.#presence.changed();
    return true;
  }

  #beat(): void {
    try {
      slowdown.beat(this.#beatMs, performance.now());
      const sleptMs = Date.now() - performance.now();
      let hasMoved = sleptMs - this.#sleptMs > SLEPT_MS;
      this.#sleptMs = sleptMs;
      if (++this.#beats % LISTEN_BEATS === 0) {
        this.#transports.listeners.open();
        hasMoved = this.#announce() || hasMoved;
      }
      const contacts = [...this.#contacts.values()];
      if (hasMoved) { for (const { redialler } of contacts) redialler.retry(); }
      this.#presence.beat();
      this.#punched.beat();
      if (hasMoved) this.#discovery.query();
      else this.#discovery.queryIfDue(contacts);
    } catch (thrown) {
      // An exception in a timer would end the process.
      this.options.onReport?.({ message: reasonOf(thrown) });
    }
  }

  /** A libp2p connection has become a member's link. */
  #linked(link: Link): void {
    const replaces = this.#contacts.get(link.key)?.link !== undefined;
    this.#presence.linked(link);
    this.#punched.retry(link.key);
    if (replaces) this.relinked.emit(link.key);
    if (replaces && link.relay === undefined) this.betterRoute.emit(link.key);
  }

  #newTransports(): Transports {
    const { mesh, listen, port, secret, mdns = true } = this.options;
    return new Transports({
      mesh,
      listen,
      port,
      identity: this.#identity,
      incoming: this.#incoming,
      isHarmless: (key, kind) => this.#admission.isHarmless(key, kind),
      libp2p: {
        secret,
        run: this.#run,
        relay: this.#relays,
        mdns,
        beatMs: this.#beatMs,
        onLink: (link) => this.#linked(link),
        onUnlink: (key, reason, isSilent) => this.#presence.unlinked(key, reason, isSilent),
        onFound: (key, addresses) => this.#discovery.found(key, addresses),
        onTwin: (key) => this.#presence.sawTwin(key),
      },
    });
  }

  #newRequests(): Requests {
    return new Requests({
      p2p: this.#transports.p2p,
      onCheck: (key, addresses) => this.#reachability.try(key, addresses),
      onCall: (key, id, kind) => this.#admission.callBack(key, id, kind),
      onPunch: (key, request) => this.#punched.answer(key, request),
    });
  }

  #newPresence(): Presence {
    return new Presence({
      ...this.options,
      signer: this.#identity,
      run: this.#run,
      relays: this.#relays,
      beatMs: this.#beatMs,
      p2p: this.#transports.p2p,
      gossip: this.gossip,
      book: this.#book,
      addresses: () => this.addresses(),
      report: this.#report,
      onAddresses: (key, addresses) => {
        this.#punched.retry(key);
        this.options.onAddresses?.(key, addresses);
      },
      ways: (key) => ({
        dial: (signal, onlyDirect) => this.#links.dial(key, signal, onlyDirect),
        probe: () => this.#probe(key),
      }),
    });
  }

  #newDiscovery(): Discovery {
    return new Discovery({
      config: this.options,
      p2p: this.#transports.p2p,
      book: this.#book,
      contacts: this.#contacts,
      closing: this.#closing.signal,
      beats: () => this.#beats,
      learn: (key, addresses) => this.learn(key, addresses),
    });
  }

  #newLinkRoutes(): LinkRoutes {
    const { members, records } = this.#presence;
    return new LinkRoutes({
      p2p: this.#transports.p2p,
      book: this.#book,
      probe: this.#probe,
      states: records.states,
      isThere: (key) => members.contacts.get(key)?.isThere ?? false,
      onUse: (key) => members.use(key),
    });
  }

  #newPunchedPaths(): PunchedPaths {
    return new PunchedPaths({
      identity: this.#identity,
      incoming: this.#incoming,
      requests: this.#requests,
      closing: this.#closing.signal,
      addresses: () => this.addresses(),
      presence: this.#presence,
      listeners: this.#transports.listeners,
      onPath: (key) => this.betterRoute.emit(key),
    });
  }

  #newRoutes(): Routes {
    const { mdns = true } = this.options;
    return new Routes({
      identity: this.#identity,
      book: this.#book,
      callBacks: this.#callBacks,
      closing: this.#closing.signal,
      p2p: this.#transports.p2p,
      links: this.#links,
      requests: this.#requests,
      punched: this.#punched,
      members: this.#presence.members,
      lookAround: mdns ? () => this.#discovery.query() : undefined,
      entrances: (key) => this.#entrances?.key === key ? this.#entrances.entrances : [],
    });
  }

  #newAdmission(): Admission {
    return new Admission({
      relays: this.#relays,
      callBacks: this.#callBacks,
      closing: this.#closing.signal,
      requests: this.#requests,
      report: this.#report,
      contacts: this.#contacts,
      routes: this.#routes,
      comparisons: this.#presence.comparisons,
      streams: this.options.streams,
      isOutdated: this.options.isOutdated,
      onStream: (stream) => this.options.onStream(stream),
    });
  }

  #newReachability(): Reachability {
    const witnesses = new Witnesses({
      presence: this.#presence,
      requests: this.#requests,
      book: this.#book,
      p2p: this.#transports.p2p,
      links: this.#links,
      closing: this.#closing.signal,
      peers: () => this.peers(),
    });
    return new Reachability({
      identity: this.#identity,
      closing: this.#closing.signal,
      listeners: this.#transports.listeners,
      announce: this.options.announce ?? [],
      mapped: this.options.mapped,
      witnesses: () => witnesses.linked(),
      others: () => witnesses.others(),
    });
  }
}

import { slowdown, stretched } from "../../../lib/time/slowdown.ts";
import { type Duplex, formatAddress, reasonOf } from "../../../9p/mod.ts";
import { OldMembers } from "../legacy/mod.ts";
import { P2p } from "../libp2p/mod.ts";
import { Identity, type Incoming, isKey, Listener, Lobby } from "../tls/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { AddressBook } from "./address_book.ts";
import { Admission } from "./admission.ts";
import { CallBacks } from "./call_back.ts";
import type { Contact } from "./presence/contact.ts";
import { type Entrance, entrancesBy, isOpenToAll, readEntrances } from "./entrances.ts";
import { LinkRoutes } from "./link_routes.ts";
import { Listeners } from "./listeners.ts";
import { Presence } from "./presence/presence.ts";
import { PunchedPaths } from "./punch/punched_paths.ts";
import { Reachability, type ReachabilityOptions, type Witness } from "./reachability.ts";
import { Requests } from "./requests.ts";
import { Routes } from "./routes.ts";
import type { ConnectOptions, Gossip, Key, Kind, NetCheck, NetOptions, NetReport, Peer } from "./types.ts";
import { WayChecks } from "./presence/way_checks.ts";

/** How long a connection has to prove its key. */
const PROOF_MS = 10_000;
/** The limits for connections that have proven no key yet: in all, and from one host. */
const LOBBY = { total: 256, perHost: 32 };
const BEAT_MS = 1000;
/**
 * The interval, in beats, at which absent members are looked for by multicast DNS, with up to `ASK_MEMBERS` that are there.
 * Every node in the local network answers, and reads all answers. So the interval grows with the square of their number.
 */
const ASK_BEATS = 30;
const ASK_MEMBERS = 7;
/** A node of a larger mesh first tries the addresses that it knows for so many beats. */
const FIRST_ASK_BEATS = 3;
/** The interval, in beats, at which a failed listener is opened again, and this node's addresses are looked at. */
const LISTEN_BEATS = 2;
/** The most non-members whose addresses are kept. */
const STRANGERS_MAX = 64;
/** If the wall clock has run this far ahead of the monotonic one, the machine has slept. */
const SLEPT_MS = 5000;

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
  /** A newer libp2p connection has become a member's link. The earlier one stays for as long as it carries a stream. */
  readonly relinked = new Subscribers<[key: Key]>();
  /** New streams to this member take a direct route now, so running ones can leave the relay. */
  readonly betterRoute = new Subscribers<[key: Key]>();
  readonly gossip: Gossip;
  readonly #identity: Identity;
  readonly #lobby = new Lobby(LOBBY);
  readonly #listeners: Listeners;
  readonly #book = new AddressBook();
  readonly #callBacks = new CallBacks();
  readonly #p2p: P2p;
  readonly #old: OldMembers;
  readonly #presence: Presence;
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
  #askedBeat = 0;
  #announced = "";
  #sleptMs = Date.now() - performance.now();

  constructor(readonly options: NetOptions) {
    const identity = this.#identity = new Identity(options.secret);
    const { mesh, mdns = true, beatMs = BEAT_MS } = options;
    const book = this.#book;
    const callBacks = this.#callBacks;
    const closing = this.#closing.signal;
    const run = crypto.randomUUID();
    const relays = options.relay !== false;
    const report = (report: NetReport) => options.onReport?.(report);
    const addresses = () => this.addresses();
    const incoming: Incoming = {
      judge: (key, kind) => this.#admission.judge(key, kind),
      take: (key, kind, stream) => this.#admission.take(key, kind, stream),
      report,
    };
    this.#listeners = new Listeners({
      listen: options.listen,
      port: options.port,
      open: (host, port) =>
        new Listener(host, port, {
          ...incoming,
          identity,
          proofMs: PROOF_MS,
          lobby: this.#lobby,
          isHarmless: (key, kind) => this.#admission.isHarmless(key, kind),
          onLibp2p: (fd, address) => this.#p2p.accept(fd, address),
        }),
      report: (message) => report({ message }),
    });
    const p2p = this.#p2p = new P2p({
      ...incoming,
      secret: options.secret,
      run,
      relay: relays,
      mdns,
      beatMs,
      onLink: (link) => {
        const replaces = this.#contacts.get(link.key)?.link !== undefined;
        this.#presence.linked(link);
        this.#punched.retry(link.key);
        if (replaces) this.relinked.emit(link.key);
        if (replaces && link.relay === undefined) this.betterRoute.emit(link.key);
      },
      onUnlink: (key, reason, isSilent) => this.#presence.unlinked(key, reason, isSilent),
      onFound: (key, addresses) => this.#find(key, addresses),
      onTwin: (key) => this.#presence.sawTwin(key),
    });
    const gossip = this.gossip = gossipOn(p2p, mesh);
    const onTry = (key: Key, addresses: readonly string[]) => this.#reachability.try(key, addresses);
    const onCall = (key: Key, id: string, kind: string) => this.#admission.callBack(key, id, kind);
    const onPunch = (key: Key, request: Uint8Array) => this.#punched.answer(key, request);
    const requests = this.#requests = new Requests({ p2p, onCheck: onTry, onCall, onPunch });
    const old = this.#old = new OldMembers({
      own: identity.key,
      run,
      beatMs,
      relays,
      p2p,
      addresses,
      onTry,
      onCall,
      linked: () => this.#presence.members.direct.map(({ key }) => key),
      addressesOf: (key) => book.textsOf(key),
      twins: () => this.#presence.twinsSeen,
      lacks: (key) => this.#contacts.get(key)?.lacksDirectWay ?? false,
      streamsOf: (key) => this.#contacts.get(key)?.streams,
      openDirect: (key, kind, signal) => this.#routes.openDirect(key, kind, signal),
      openCarrier: async (relay) => {
        const stream = await this.#routes.openDirect(relay, "libp2p");
        this.#admission.hold(relay, "libp2p", stream);
        return stream;
      },
      learn: (key, addresses) => this.#presence.learn(key, addresses),
      onDecline: (key, id, reason) => callBacks.decline(key, id, reason),
      onLink: (key, reason) => this.#contacts.get(key)?.heldChanged(reason),
      onChange: () => this.#presence.changed(),
    });
    const probe = (key: Key, signal?: AbortSignal) => this.#routes.probe(key, signal);
    this.#presence = new Presence({
      ...options,
      signer: identity,
      run,
      relays,
      beatMs,
      p2p,
      gossip,
      old,
      book,
      addresses,
      report,
      onAddresses: (key, addresses) => {
        this.#punched.retry(key);
        options.onAddresses?.(key, addresses);
      },
      ways: (key) => ({
        dial: (signal, onlyDirect) => links.dial(key, signal, onlyDirect),
        probe: () => probe(key),
        held: () => old.link(key),
      }),
    });
    const { members, records: { states }, comparisons } = this.#presence;
    const links: LinkRoutes = new LinkRoutes({
      p2p,
      old,
      book,
      states,
      probe,
      isThere: (key) => members.contacts.get(key)?.isThere ?? false,
      onUse: (key) => members.use(key),
    });
    const punched = this.#punched = new PunchedPaths({
      identity,
      incoming,
      requests,
      closing,
      addresses,
      presence: this.#presence,
      listeners: this.#listeners,
      onPath: (key) => this.betterRoute.emit(key),
    });
    this.#routes = new Routes({
      identity,
      book,
      callBacks,
      closing,
      p2p,
      old,
      links,
      requests,
      members,
      punched,
      lookAround: mdns ? () => this.#lookAround() : undefined,
      entrances: (key) => this.#entrances?.key === key ? this.#entrances.entrances : [],
    });
    this.#admission = new Admission({
      relays,
      callBacks,
      closing,
      old,
      requests,
      comparisons,
      report,
      contacts: members.contacts,
      routes: this.#routes,
      streams: options.streams,
      isOutdated: options.isOutdated,
      onStream: (stream) => options.onStream(stream),
    });
    this.#checks = new WayChecks(members.contacts, probe);
    this.#reachability = new Reachability({
      identity,
      closing,
      announce: options.announce ?? [],
      mapped: options.mapped,
      listeners: this.#listeners,
      witnesses: () => this.#witnesses(),
      others: () => this.#others(links),
    });
    this.#listeners.open();
    this.#announce();
    this.#beating = setInterval(() => this.#beat(), beatMs);
  }

  get key(): Key {
    return this.#identity.key;
  }

  get #contacts(): ReadonlyMap<Key, Contact> {
    return this.#presence.members.contacts;
  }

  /** The port that was chosen for port 0. */
  get chosenPort(): number | undefined {
    return this.#listeners.chosenPort;
  }

  /** Why this node does not listen at an address. It keeps trying. */
  get listenFailure(): string | undefined {
    return this.#listeners.failure;
  }

  /** Keys that two processes use at once, as this node or a member that is there sees it. This node's key may be among them. */
  twins(): Set<Key> {
    return new Set([...this.#presence.twinsSeen, ...this.#presence.twinsTold]);
  }

  async discover(): Promise<void> {
    const { mdns = true, mesh } = this.options;
    if (!mdns) return;
    await this.#old.discover({
      key: this.key,
      mesh,
      on: mdns === true ? undefined : mdns,
      addresses: () => this.addresses(),
      onFound: (key, addresses) => this.#find(key, addresses),
      report: (message) => this.options.onReport?.({ message }),
    });
    if ((this.options.members ?? 0) <= ASK_MEMBERS) this.#lookAround();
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
    this.#p2p.allow(allowed);
    if (!hasChanged || this.#presence.members.edges.size > 0) return;
    this.#askedBeat = allowed.size < ASK_MEMBERS ? -Infinity : this.#beats - ASK_BEATS + FIRST_ASK_BEATS;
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

  /** `NetOptions.about` of a member that is there and runs libp2p, as it came. */
  about(key: Key): unknown {
    const peer = this.peer(key);
    return peer && peer.way !== "away" && !peer.isLegacy
      ? this.#presence.records.states.get(key)?.about
      : undefined;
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
    return entrancesBy([
      ...members.direct.map(({ key }) => [key, states.get(key)] as const),
      ...[...this.#old.direct].map(([key, { about }]) => [key, about] as const),
    ]);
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
    const relays = [...this.#p2p.links.values()].flatMap(({ relay }) => relay ?? []);
    return { ...checked, relays: [...new Set(relays)], relayed };
  }

  /** Ends all connections, timers and Workers. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    clearInterval(this.#beating);
    // The port closes first: a neighbour whose link ends looks there whether this node has stopped.
    const listeners = this.#listeners.close();
    this.#lobby.closeAll();
    this.#admission.close();
    this.#presence.close();
    this.#old.close();
    await Promise.all([listeners, this.#p2p.close()]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Multicast DNS is unauthenticated, so only a few addresses of non-members are kept, for joining. */
  #find(key: Key, addresses: readonly string[]): void {
    if (this.#contacts.has(key) || this.#book.size < this.#contacts.size + STRANGERS_MAX) {
      this.learn(key, addresses);
    }
  }

  #lookAround(): void {
    if (this.options.mdns === false || this.#closing.signal.aborted) return;
    this.#askedBeat = this.#beats;
    this.#p2p.lookAround();
    this.#old.lookAround();
  }

  /** Returns whether this node's addresses have changed. */
  #announce(): boolean {
    const addresses = this.addresses();
    if (addresses.join() === this.#announced || this.#closing.signal.aborted) return false;
    this.#announced = addresses.join();
    this.#p2p.announce(addresses);
    this.#presence.changed();
    return true;
  }

  #beat(): void {
    try {
      slowdown.beat(this.options.beatMs ?? BEAT_MS, performance.now());
      const sleptMs = Date.now() - performance.now();
      let hasMoved = sleptMs - this.#sleptMs > SLEPT_MS;
      this.#sleptMs = sleptMs;
      if (++this.#beats % LISTEN_BEATS === 0) {
        this.#listeners.open();
        hasMoved = this.#announce() || hasMoved;
      }
      const contacts = [...this.#contacts.values()];
      if (hasMoved) { for (const { redialler } of contacts) redialler.retry(); }
      this.#old.beat();
      this.#presence.beat();
      this.#punched.beat();
      const there = contacts.filter(({ isThere }) => isThere).length;
      const isDue =
        this.#beats - this.#askedBeat >= stretched(ASK_BEATS) * Math.ceil((there + 1) / ASK_MEMBERS) ** 2;
      const isMissing = there === 0 || contacts.some(({ isWanted, isThere }) => isWanted && !isThere);
      if (hasMoved || (isDue && isMissing)) this.#lookAround();
    } catch (thrown) {
      // An exception in a timer would end the process.
      this.options.onReport?.({ message: reasonOf(thrown) });
    }
  }

  #witnesses(): Witness[] {
    const linked = this.#presence.members.direct.map(({ key }): Witness => ({
      seen: this.#presence.seenBy(key),
      askReached: (addresses, maxMs) => this.#requests.check(key, addresses, maxMs),
    }));
    return [...linked, ...this.#old.direct.values()];
  }

  #others(links: LinkRoutes): ReturnType<ReachabilityOptions["others"]> {
    const { members } = this.#presence;
    const witnesses = new Set(members.direct.map(({ key }) => key));
    return this.peers()
      .filter(({ key, way, isLegacy }) => way !== "away" && !isLegacy && !witnesses.has(key))
      .map(({ key }) => ({
        addresses: this.#book.textsOf(key),
        askReached: async (addresses, maxMs) => {
          const late = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(maxMs)]);
          // Without a link the request fails, which counts as no answer.
          if (!this.#p2p.links.has(key)) await links.dial(key, late, false).catch(() => {});
          members.use(key);
          return await this.#requests.check(key, addresses, maxMs);
        },
      }));
  }
}

/** The topics of one mesh. */
function gossipOn(p2p: P2p, mesh: string): Gossip {
  const topicOf = (name: string) => `lux9/${mesh}/${name}`;
  return {
    subscribe: (name, topic) => p2p.subscribe(topicOf(name), topic),
    publish: (name, bytes) => p2p.publish(topicOf(name), bytes),
  };
}

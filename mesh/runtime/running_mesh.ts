import { type Duplex, NineError, reasonOf } from "../../9p/mod.ts";
import type { Count, InvitationLine, Key, Member } from "../membership/mod.ts";
import {
  type ConnectOptions,
  type Gossip,
  type Kind,
  Net,
  type NetCheck,
  type Peer,
  tcpAddresses,
  Topics,
} from "../network/connections/mod.ts";
import { ResumableStreams } from "../network/resumable/mod.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { joinBy } from "./join.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { LastSeen } from "./last_seen.ts";
import { stretched } from "../../lib/time/slowdown.ts";
import { isOnLan } from "../../lib/io/lan.ts";
import { INTRODUCED_MAX, type LocalSettings } from "./local_settings.ts";
import { type About, aboutSchema, presentAbilities } from "./member_protocol.ts";
import { HeldStreams, type StreamNeeds } from "./streams/held_streams.ts";
import { MemberStreams, type MemberStreamsOptions } from "./streams/member_streams.ts";
import type { MeshFolder } from "./mesh_folder.ts";
import { VersionGate } from "./version_gate.ts";
import type { MeshPart } from "./mesh_part.ts";
import { type MeshConfig, pinOf } from "./mesh_config.ts";
import { RefusalPoller } from "./refusal_poller.ts";
import { StoredSettings } from "./stored_settings.ts";
import { Dispatcher } from "./streams/dispatcher.ts";
import { MemberChanges } from "./member_changes.ts";

/** The default port for connections of members. */
const MESH_PORT = 5641;

/** The length of the key prefixes in the network's messages. */
const KEY_DIGITS = 8;

/** The interval at which addresses are saved, and versions and refusals are checked. */
const LOOK_MS = 1000;

/** How long a stream waits to learn its member's version. */
const VERSION_MS = 10_000;
const VERSION_LOOK_MS = 20;

/** How long a status waits for the check of routes, which goes on after that. */
const CHECK_MS = 500;

/** The most addresses that this node announces. */
const ADDRESSES_MAX = 32;

const versionSchema = aboutSchema.omit({ addresses: true });

export interface RunningMeshOptions extends Pick<MemberStreamsOptions, "onStream" | "onAgreed"> {
  readonly folder: MeshFolder;
  readonly kept: StoredMembership;
  readonly config: MeshConfig | undefined;
  /** The kinds of streams that the node's services declare. */
  readonly streams?: ReadonlyMap<string, RegExp>;
  /** The version of lux9. */
  readonly version: string;
  /** Called for each entry of `/mesh/events`. */
  onEvent(event: MeshEvent): void;
  /** Called for a failure in the background. `about` is a member's name, or "mesh". */
  onError(about: string, reason: string): void;
}

export interface MeshEvent {
  readonly event: "joined" | "removed" | "connected" | "relayed" | "away" | "founded" | "left";
  readonly node: string;
}

/** This node in its mesh: it connects to the members, keeps the membership in step with theirs, and informs its parts. */
export class RunningMesh {
  readonly kept: StoredMembership;
  readonly lastSeen: LastSeen;
  readonly versions: VersionGate;
  readonly #topics = new Topics();
  readonly gossip: Gossip = this.#topics;
  readonly #options: RunningMeshOptions;
  readonly #streams: MemberStreams;
  readonly #abouts = new Map<Key, About>();
  readonly #held: HeldStreams;
  readonly #dispatcher: Dispatcher;
  readonly #refusals: RefusalPoller;
  readonly #resumable = new ResumableStreams({
    connect: (key, kind, signal) => this.#connectPlain(key, kind, signal),
    isRelayed: (key) => this.peer(key)?.way === "relayed" && !this.peer(key)?.isUnchecked,
    silentMs: (key) => this.#net?.silentMs(key) ?? Infinity,
  });
  readonly #parts: MeshPart[] = [];
  #config: MeshConfig;
  #net: Net | undefined;
  /** The network is opened and closed by one caller at a time. */
  readonly #netTurn = new Serial();
  #asking: ReturnType<typeof setInterval> | undefined;
  readonly #stored: StoredSettings;
  /** The other members as of the last `#renew`. */
  #known = new Set<Key>();
  readonly #memberChanges: MemberChanges;
  #announcedVersion = "";
  #isClosed = false;
  /** Keeps the connections open until the others have received this node's `leave`. */
  #isLeaving = false;

  constructor(options: RunningMeshOptions) {
    this.#options = options;
    const { kept } = options;
    this.kept = kept;
    this.lastSeen = new LastSeen({
      file: options.folder.seenFile,
      peers: () => this.peers,
      onError: (thrown) => options.onError("mesh", reasonOf(thrown)),
    });
    this.#config = options.config ?? {};
    this.#stored = new StoredSettings(options.folder, (reason) => options.onError("mesh", reason));
    if (kept.lastError !== undefined) options.onError("mesh", kept.lastError);
    this.versions = new VersionGate({
      kept,
      about: (key) => this.about(key),
      remembered: () => this.settings.ruleSets ?? {},
      remember: (ruleSets) => this.#stored.remember({ ruleSets }),
    });
    this.#memberChanges = new MemberChanges(this.versions, options.onError);
    this.#streams = new MemberStreams({
      isOutdated: (key) => this.versions.admits(key) === false,
      kept,
      gossip: this.gossip,
      onStream: options.onStream,
      onAgreed: options.onAgreed,
      about: () => this.#about(),
      onAbout: (key, about) => this.#heard(key, about),
      onError: (key, reason) => options.onError(this.nameOf(key), reason),
    });
    this.#held = new HeldStreams({
      own: kept.key,
      streams: this.#streams,
      peers: () => this.#net?.peers() ?? [],
      connect: (key, carrier, signal) =>
        this.#connectPlain(key, "member", signal, { overLibp2p: carrier === "libp2p" }),
    });
    this.#dispatcher = new Dispatcher({
      kept,
      versions: this.versions,
      streams: this.#streams,
      parts: this.#parts,
      memberOf: (key) => this.#member(key),
      checkVersion: (key) => this.#checkVersion(key),
      isClosed: () => this.#isClosed,
      onError: (key, reason) => options.onError(this.nameOf(key), reason),
    });
    this.#refusals = new RefusalPoller({ kept, connect: (key) => this.connect(key, "join") });
    kept.saveFailed.subscribe((reason) => options.onError("mesh", reason));
    kept.added.subscribe(() => this.#renew());
  }

  get talks(): Pick<MemberStreams, "has" | "sendAgreed"> {
    return this.#streams;
  }

  /** Keeps member streams with these members too, beside the neighbours. It replaces the last call's. */
  holdStreams(needs: StreamNeeds): void {
    this.#held.need(needs);
  }

  get settings(): LocalSettings {
    return this.#stored.current;
  }

  /** Saves them durably. */
  set settings(settings: LocalSettings) {
    this.#stored.save(settings);
  }

  /** The bandwidth limit for sending to a member by its present route. */
  bytesPerSecondTo(key: Key): number | undefined {
    const { bytesPerSecond, limitLan = true } = this.#config;
    if (bytesPerSecond === undefined || limitLan) return bytesPerSecond;
    const peer = this.peer(key);
    const host = peer?.way === "direct" ? peer.address?.split("!")[1] : undefined;
    return host !== undefined && isOnLan(host) ? undefined : bytesPerSecond;
  }

  get isPaused(): boolean {
    return this.settings.isPaused;
  }

  /** The other members and how each is reached; empty while paused. */
  get peers(): readonly Peer[] {
    return this.#net?.peers().map((peer) => this.#memberChanges.shown(peer)) ?? [];
  }

  /** Another member, as in `peers`. */
  peer(key: Key): Peer | undefined {
    const peer = this.#net?.peer(key);
    return peer && this.#memberChanges.shown(peer);
  }

  /** Tries a direct route to the members that are `isUnchecked`, so that `peers` can say more of them. */
  async checkWays(): Promise<void> {
    if (this.#net !== undefined) await within(CHECK_MS, this.#net.checkWays());
  }

  /** Where others reach this node. */
  get addresses(): readonly string[] {
    return this.#net?.addresses() ?? [];
  }

  /** Why other nodes cannot connect to this one, or not at every address, and the remedy. */
  get listenTrouble(): string | undefined {
    if (this.#net === undefined) return undefined;
    const failure = this.#net.listenFailure;
    if (failure !== undefined) {
      return `${failure}. The node keeps trying; mesh.listen in lux9.yaml sets another address`;
    }
    if (this.addresses.length > 0 || this.#config.listen?.length === 0) return undefined;
    return "This machine has no address that other nodes could connect to: connect it to a network";
  }

  /** Members whose key two running homes use. */
  get twins(): ReadonlySet<Key> {
    return this.#net?.twins() ?? new Set();
  }

  get entrances(): readonly string[] {
    return this.#net?.entrances() ?? [];
  }

  /** A member's version, abilities and addresses, if it is there or has connected since this node started. */
  about(key: Key): About | undefined {
    const told = versionSchema.safeParse(this.#net?.about(key)).data;
    return told ? { ...told, addresses: this.settings.addresses[key] ?? [] } : this.#abouts.get(key);
  }

  nameOf(key: Key): string {
    return this.kept.self === undefined ? key : this.kept.membership.members.get(key)?.name ?? key;
  }

  /** Replaces key prefixes in a message by the members' names. */
  withNames(text: string): string {
    if (this.kept.self === undefined) return text;
    let named = text;
    for (const { key, name } of this.kept.membership.members.values()) {
      named = named.replaceAll(key.slice(0, KEY_DIGITS), name);
    }
    return named;
  }

  /** Attaches a part. */
  use(part: MeshPart): void {
    this.#parts.push(part);
    // After a join the network is already running, so no `#renew` would follow.
    if (this.#net !== undefined) part.changed?.();
  }

  /** Listens and dials the members, unless this node is paused. */
  start(): Promise<void> {
    return this.#reopen();
  }

  /** A new bandwidth limit applies to the open connections. Any other change closes them and dials again. */
  async configure(config: MeshConfig = {}): Promise<void> {
    const [before, after] = [this.#config, config].map((
      { listen, announce, relay = true, discover = true },
    ) => JSON.stringify([listen, announce, relay, discover]));
    this.#config = config;
    if (before !== after) await this.#reopen();
    // Other keys of lux9.yaml may have changed too, such as a mount that hid a member's tree.
    else if (this.#net !== undefined) this.#renew();
  }

  /** Joins by an invitation. If that throws, the node is in no mesh. */
  async join(line: InvitationLine, name: string): Promise<void> {
    const tpm = await pinOf(this.#config);
    this.#open(line.mesh);
    await joinBy(line, name, this.kept, this.#net!, tpm);
    this.#stored.noteAddresses(line.inviter, line.addresses);
    this.#stored.saveAddresses();
    this.#renew();
  }

  /** Dials a member at these addresses too, also after a restart. They replace those of an earlier call. */
  introduce(name: string, addresses: readonly string[]): void {
    const { key } = this.kept.named(name);
    const valid = addresses.filter((address) => tcpAddresses([address]).length > 0);
    if (addresses.length > INTRODUCED_MAX || valid.length < addresses.length) {
      throw new NineError(
        "EINVAL",
        `${
          JSON.stringify(addresses.join())
        }: write at most ${INTRODUCED_MAX} addresses, each as tcp!HOST!PORT`,
      );
    }
    this.#stored.remember({ introduced: { ...this.settings.introduced, [key]: valid } });
    this.#net?.learn(key, valid);
  }

  /** Remembers that these members are deployed hosts. */
  noteDeployed(keys: readonly Key[]): void {
    const known = this.settings.deployed ?? [];
    const deployed = [...new Set([...known, ...keys])].filter((key) => this.#member(key));
    if (deployed.join() !== known.join()) this.#stored.remember({ deployed });
  }

  async pause(isPaused: boolean): Promise<void> {
    if (isPaused === this.isPaused) return;
    this.settings = { ...this.settings, isPaused };
    await this.#reopen();
  }

  /** Opens a stream to a member. Throws EHOSTUNREACH while it is away, and EPROTO if its version is refused. */
  async connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex> {
    if (kind === "join") return await this.#resumable.open(key, kind, signal);
    this.#refuseIfOld(key);
    // The attempt comes before the wait for the version, since it gives the reason if the member cannot be reached.
    const duplex = await this.#resumable.open(key, kind, signal);
    try {
      await this.#checkVersion(key, signal);
      return duplex;
    } catch (thrown) {
      duplex.close();
      throw thrown;
    }
  }

  /** Throws unless a member that has just answered is admitted. Its version arrives a moment after its first connection. */
  async #checkVersion(key: Key, signal?: AbortSignal): Promise<void> {
    const untilMs = performance.now() + stretched(VERSION_MS);
    while (this.versions.admits(key) === undefined) {
      if (this.#net === undefined || performance.now() > untilMs) {
        throw new NineError("EHOSTUNREACH", `${this.nameOf(key)} is away: lux9 mesh peers says why`);
      }
      await pause(VERSION_LOOK_MS, signal);
      signal?.throwIfAborted();
    }
    this.#refuseIfOld(key);
  }

  #refuseIfOld(key: Key): void {
    if (this.versions.admits(key) !== false) return;
    throw new NineError("EPROTO", `${this.nameOf(key)} is refused. ${this.versions.refusalOf(key)}`);
  }

  async #connectPlain(key: Key, kind: Kind, signal?: AbortSignal, options?: ConnectOptions): Promise<Duplex> {
    if (this.#net !== undefined) return await this.#net.connect(key, kind, signal, options);
    const why = this.isPaused ? "the mesh is paused here: lux9 mesh resume" : "this node has left the mesh";
    throw new NineError("ENOTCONN", `${this.nameOf(key)} cannot be reached: ${why}`);
  }

  /** The round-trip time to a member, ms. */
  async ping(name: string): Promise<number> {
    const { key } = this.kept.named(name);
    this.#refuseIfOld(key);
    await this.#held.open(key);
    return await this.#streams.ping(key, name);
  }

  /** Writes this node's `leave`, and waits until its neighbours have it. */
  async leave(counts: readonly Count[]): Promise<void> {
    this.#isLeaving = true;
    this.kept.write({ kind: "leave", counts });
    await this.#streams.told();
  }

  async netcheck(): Promise<NetCheck> {
    if (this.#net !== undefined) return await this.#net.netcheck();
    const why = this.isPaused ? "is paused here: lux9 mesh resume" : "has not started here: lux9 why /mesh";
    throw new NineError("ENOTCONN", `The mesh ${why}`);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const part of this.#parts.toReversed()) await part.close?.();
    await this.#closeNet();
    await this.kept.close();
  }

  /** Closes the network, and opens it with the current configuration unless the mesh is paused. */
  #reopen(): Promise<void> {
    return this.#netTurn.run(async () => {
      if (this.#net !== undefined) {
        await this.#closeNet();
        this.#renew();
      }
      if (!this.isPaused && !this.#isClosed) this.#open(this.kept.membership.id);
      this.#renew();
    });
  }

  #open(mesh: string): void {
    const { onError } = this.#options;
    const config = this.#config;
    const net = new Net({
      secret: this.kept.secret,
      mesh,
      listen: config.listen,
      // Reuses the last port, which the others know.
      port: this.settings.port ?? (config.listen ? undefined : MESH_PORT),
      announce: config.announce,
      mapped: () => this.#parts.flatMap((part) => part.mapped?.() ?? []),
      relay: config.relay,
      mdns: config.discover,
      members: this.kept.self && this.kept.members.length,
      streams: this.#options.streams,
      onStream: (incoming) => {
        const stream = this.#resumable.take(incoming);
        if (stream) this.#dispatcher.dispatch(stream);
      },
      about: this.#version(),
      isOutdated: (key) => this.versions.admits(key) === false,
      onPeer: (peer) => this.#moved(peer),
      onNeighbours: () => this.#neighboursChanged(),
      onRestart: (peer) => {
        this.#streams.end(peer.key);
        for (const part of this.#parts) part.restarted?.(peer.key);
        this.#moved(peer);
      },
      onAddresses: (key, addresses) => this.#stored.noteAddresses(key, addresses),
      onReport: ({ message, key }) => onError(key === undefined ? "mesh" : this.nameOf(key), message),
    });
    this.#net = net;
    net.relinked.subscribe((key) => this.#held.move(key));
    net.betterRoute.subscribe((key) => this.#resumable.move(key));
    this.#topics.attach(net.gossip);
    this.#asking = setInterval(() => {
      this.#stored.saveAddresses();
      this.#followVersions();
      void this.#refusals.poll(this.peers);
    }, LOOK_MS);
    const port = net.chosenPort;
    if (port !== undefined && port !== this.settings.port) this.#stored.remember({ port });
    for (const known of [this.settings.addresses, this.settings.introduced ?? {}]) {
      for (const [key, addresses] of Object.entries(known)) net.learn(key, addresses);
    }
  }

  /** Announces a change of this node's abilities, and acts on those of other members. */
  #followVersions(): void {
    if (this.kept.self === undefined) return;
    const version = JSON.stringify(this.#version());
    if (version !== this.#announcedVersion) this.#net?.aboutChanged();
    this.#announcedVersion = version;
    if (this.versions.ruleSet === 1) this.versions.noteVersions();
    if (this.#memberChanges.isStale) this.#renew();
  }

  async #closeNet(): Promise<void> {
    // They outlast a change of the configuration.
    if (this.#isClosed || this.isPaused) await this.#resumable.close();
    clearInterval(this.#asking);
    this.#stored.saveAddresses();
    this.#topics.attach(undefined);
    this.#held.close();
    this.#streams.close();
    const net = this.#net;
    this.#net = undefined;
    await net?.close();
  }

  /** A member has connected, gone away, or is reached another way. */
  #moved({ key, way, isUnchecked }: Peer): void {
    const member = this.#member(key);
    if (member === undefined || this.#isClosed) return;
    this.#options.onEvent({ event: way === "direct" || isUnchecked ? "connected" : way, node: member.name });
    this.#held.renew();
    if (way === "away") {
      this.#streams.end(key);
      // It may come back with an older version.
      if (this.versions.admits(key)) this.#abouts.delete(key);
      for (const part of this.#parts) part.lost?.(member);
      return;
    }
    this.#resumable.retry(key);
    for (const part of this.#parts) part.met?.(member);
  }

  #neighboursChanged(): void {
    if (this.#isClosed) return;
    this.#held.renew();
    for (const part of this.#parts) part.neighboursChanged?.();
  }

  #heard(key: Key, about: About): void {
    this.#abouts.set(key, about);
    this.#followVersions();
    this.#net?.learn(key, about.addresses);
    this.#stored.noteAddresses(key, about.addresses);
    // A node that has only just joined may be killed before the next interval, and must find its way back.
    if (this.settings.addresses[key] === undefined) this.#stored.saveAddresses();
  }

  #about(): About {
    return { ...this.#version(), addresses: this.addresses.slice(0, ADDRESSES_MAX) };
  }

  #version(): Omit<About, "addresses"> {
    const { versions } = this;
    return {
      get protocol() {
        return versions.ruleSet;
      },
      version: this.#options.version,
      // Read for each announcement, since a trial ends without a restart.
      get abilities() {
        return presentAbilities();
      },
    };
  }

  /** Applies the current membership to the network, the events and the parts. */
  #renew(): void {
    const { self } = this.kept;
    if (self === undefined || this.#isClosed || this.#isLeaving) return;
    const others = this.kept.members.filter(({ key }) => key !== this.kept.key);
    this.#net?.allow(self.removed ? [] : others.map(({ key }) => key));
    this.#held.renew();
    this.#tellOfMembers(self.removed ? [] : others);
    const { cut, upgraded } = this.#memberChanges.renew(others);
    this.#resumable.allow(this.#known.difference(cut));
    for (const key of cut) this.#net?.closeStreams(key);
    for (const member of upgraded) for (const part of this.#parts) part.met?.(member);
    for (const part of this.#parts) part.changed?.();
    if (self.removed && this.#net !== undefined) {
      this.#options.onError("mesh", `${this.nameOf(self.removed.by)} has removed this node from the mesh`);
      // The node keeps listening: a concurrent operation may annul the removal, and a member would then say so.
    }
  }

  #tellOfMembers(others: readonly Member[]): void {
    const now = new Set(others.map(({ key }) => key));
    for (const { key, name } of others) {
      if (!this.#known.has(key)) this.#options.onEvent({ event: "joined", node: name });
    }
    for (const key of this.#known) {
      if (!now.has(key)) this.#options.onEvent({ event: "removed", node: this.nameOf(key) });
    }
    this.#known = now;
  }

  #member(key: Key): Member | undefined {
    const member = this.kept.self === undefined ? undefined : this.kept.membership.members.get(key);
    return member?.removed ? undefined : member;
  }
}

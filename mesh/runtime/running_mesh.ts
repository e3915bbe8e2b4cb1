import { type Duplex, NineError, reasonOf } from "../../9p/mod.ts";
import type { Count, InvitationLine, Key, Member, TpmPin } from "../membership/mod.ts";
import {
  type ConnectOptions,
  type Gossip,
  type Kind,
  type Net,
  type NetCheck,
  type Peer,
  type PeerStream,
  startNet,
  Topics,
} from "../network/connections/mod.ts";
import { ResumableStreams } from "../network/resumable/mod.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { Serial } from "../../lib/async/serial.ts";
import { joinBy, serveJoin } from "./join.ts";
import { askWhyRefused } from "./refusal.ts";
import type { StoredMembership } from "./stored_membership.ts";
import { LastSeen } from "./last_seen.ts";
import { isOnLan } from "../../lib/io/lan.ts";
import type { LocalSettings } from "./local_settings.ts";
import { type About, aboutSchema, presentAbilities } from "./member_protocol.ts";
import { HeldStreams, type StreamNeeds } from "./held_streams.ts";
import { MemberStreams, type MemberStreamsOptions } from "./member_streams.ts";
import type { MeshFolder } from "./mesh_folder.ts";
import { OUTDATED, VersionGate } from "./version_gate.ts";
import { MemberStandings } from "./member_standings.ts";

/** The default port for connections of members. */
const MESH_PORT = 5641;

/** The length of the key prefixes in the network's messages. */
const KEY_DIGITS = 8;

/** The interval at which this node asks a member why it is refused. */
const ASK_MS = 10_000;
const LOOK_MS = 1000;

/** How long a stream waits to learn its member's version, in a mesh that uses new rules. */
const VERSION_MS = 10_000;
const VERSION_LOOK_MS = 50;

/** How long a status waits for the check of routes, which goes on after that. */
const CHECK_MS = 500;

/** The most addresses that this node announces. */
const ADDRESSES_MAX = 32;

const versionSchema = aboutSchema.omit({ addresses: true });

/** The key `mesh` of lux9.yaml. */
export interface MeshConfig {
  readonly listen?: readonly string[];
  readonly announce?: readonly string[];
  readonly relay?: boolean;
  readonly discover?: boolean;
  readonly bytesPerSecond?: number;
  readonly limitLan?: boolean;
  readonly tpm?: string;
}

/** A part of the node that uses the mesh. It implements the events that it needs. */
export interface MeshPart {
  /** The membership or this node's settings have changed. */
  changed?(): void;
  /** A member is there now, has restarted, is reached another way, or has changed between the releases with and without libp2p. */
  met?(member: Member): void;
  /** A member's process has restarted so fast that it was never away. `met` follows. */
  restarted?(key: Key): void;
  /** A member has become unreachable. */
  lost?(member: Member): void;
  /** `isNeighbour` has changed for some of `peers`. */
  neighboursChanged?(): void;
  /** Offers a member's incoming stream. Returns whether this part took it. */
  take?(stream: PeerStream, member: Member): boolean;
  /** A promise delays the offer of that stream to all parts. It must not reject. */
  delay?(stream: PeerStream): Promise<unknown> | undefined;
  /** Further addresses of this node, which are announced. */
  mapped?(): readonly string[];
  /** Called before the connections close, in the reverse order of `use`. */
  close?(): void | Promise<void>;
}

export interface RunningMeshOptions extends Pick<MemberStreamsOptions, "onStream" | "onAgreed"> {
  readonly folder: MeshFolder;
  readonly kept: StoredMembership;
  readonly config: MeshConfig | undefined;
  /** The kinds of streams that the node's services declare. */
  readonly streams?: ReadonlyMap<string, RegExp>;
  /** The version of lux9. */
  readonly version: string;
  /** The name of an agreed policy with the action `borrow`, which a newcomer has to know. */
  borrowPolicy?(): string | undefined;
  /** Called for each entry of `/mesh/events`. */
  onEvent(event: MeshEvent): void;
  /** Called for a failure in the background. `about` is a member's name, or "mesh". */
  onTrouble(about: string, reason: string): void;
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
  readonly #askedMs = new Map<Key, number>();
  #settings: LocalSettings;
  /** Addresses that members have announced since the settings were last saved. */
  readonly #announced = new Map<Key, readonly string[]>();
  /** The other members as of the last `#renew`. */
  #known = new Set<Key>();
  readonly #standings: MemberStandings;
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
      onTrouble: (thrown) => options.onTrouble("mesh", reasonOf(thrown)),
    });
    this.#config = options.config ?? {};
    this.#settings = options.folder.settings();
    if (kept.trouble !== undefined) options.onTrouble("mesh", kept.trouble);
    this.versions = new VersionGate({
      kept,
      about: (key) => this.about(key),
      remembered: () => this.#settings.ruleSets ?? {},
      remember: (ruleSets) => this.#remember({ ruleSets }),
    });
    this.#standings = new MemberStandings(this.versions, options.onTrouble);
    this.#streams = new MemberStreams({
      isOutdated: (key) => this.versions.admits(key) === false,
      kept,
      gossip: this.gossip,
      isLegacy: (key) => this.peer(key)?.isLegacy === true,
      onStream: options.onStream,
      onAgreed: options.onAgreed,
      about: () => this.#about(),
      onAbout: (key, about) => this.#heard(key, about),
      onTrouble: (key, reason) => options.onTrouble(this.nameOf(key), reason),
    });
    this.#held = new HeldStreams({
      own: kept.key,
      streams: this.#streams,
      peers: () => this.#net?.peers() ?? [],
      connect: (key, carrier, signal) =>
        this.#connectPlain(key, "member", signal, { overLibp2p: carrier === "libp2p" }),
    });
    kept.saveFailed.subscribe((reason) => options.onTrouble("mesh", reason));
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
    return this.#settings;
  }

  /** Saves them durably. */
  set settings(settings: LocalSettings) {
    this.#options.folder.saveSettings(settings);
    this.#settings = settings;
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
    return this.#settings.isPaused;
  }

  /** The other members and how each is reached; empty while paused. */
  get peers(): readonly Peer[] {
    return this.#net?.peers().map((peer) => this.#standings.shown(peer)) ?? [];
  }

  /** Another member, as in `peers`. */
  peer(key: Key): Peer | undefined {
    const peer = this.#net?.peer(key);
    return peer && this.#standings.shown(peer);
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
    return told ? { ...told, addresses: this.#settings.addresses[key] ?? [] } : this.#abouts.get(key);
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
    await this.#open(line.mesh);
    await joinBy(line, name, this.kept, this.#net!, tpm);
    this.#announced.set(line.inviter, line.addresses);
    this.#saveAddresses();
    this.#renew();
  }

  async pause(isPaused: boolean): Promise<void> {
    if (isPaused === this.isPaused) return;
    this.settings = { ...this.#settings, isPaused };
    await this.#reopen();
  }

  /** Opens a stream to a member. Throws EHOSTUNREACH while it is away. */
  async connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex> {
    if (kind !== "join" && !this.versions.admits(key)) await this.#checkVersion(key, signal);
    const about = this.about(key);
    const isOlder = this.peer(key)?.isLegacy || about && !about.abilities?.includes("resume");
    return isOlder ? this.#connectPlain(key, kind, signal) : this.#resumable.open(key, kind, signal);
  }

  /** Throws unless the member knows the mesh's rules. Its version arrives a moment after its first connection. */
  async #checkVersion(key: Key, signal?: AbortSignal): Promise<void> {
    const untilMs = performance.now() + VERSION_MS;
    const isOnline = () => (this.#net?.peer(key)?.way ?? "away") !== "away";
    while (this.versions.admits(key) === undefined && isOnline() && performance.now() < untilMs) {
      await pause(VERSION_LOOK_MS, signal);
      signal?.throwIfAborted();
    }
    const isAdmitted = this.versions.admits(key);
    // Without a network, the attempt to connect gives the better reason.
    if (isAdmitted || this.#net === undefined) return;
    if (isAdmitted === false) throw new NineError("EPROTO", `${this.nameOf(key)}: ${OUTDATED}`);
    throw new NineError("EHOSTUNREACH", `${this.nameOf(key)} is away: lux9 mesh peers says why`);
  }

  async #connectPlain(key: Key, kind: Kind, signal?: AbortSignal, options?: ConnectOptions): Promise<Duplex> {
    if (this.#net !== undefined) return await this.#net.connect(key, kind, signal, options);
    const why = this.isPaused ? "the mesh is paused here: lux9 mesh resume" : "this node has left the mesh";
    throw new NineError("ENOTCONN", `${this.nameOf(key)} cannot be reached: ${why}`);
  }

  /** The round-trip time to a member, ms. */
  async ping(name: string): Promise<number> {
    const { key } = this.kept.named(name);
    await this.#checkVersion(key);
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
      if (!this.isPaused && !this.#isClosed) await this.#open(this.kept.membership.id);
      this.#renew();
    });
  }

  async #open(mesh: string): Promise<void> {
    const { onTrouble } = this.#options;
    const config = this.#config;
    const net = await startNet({
      secret: this.kept.secret,
      mesh,
      listen: config.listen,
      // Reuses the last port, which the others know.
      port: this.#settings.port ?? (config.listen ? undefined : MESH_PORT),
      announce: config.announce,
      mapped: () => this.#parts.flatMap((part) => part.mapped?.() ?? []),
      relay: config.relay,
      mdns: config.discover,
      members: this.kept.self && this.kept.members.length,
      streams: this.#options.streams,
      onStream: (incoming) => {
        const stream = this.#resumable.take(incoming);
        if (stream) this.#take(stream);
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
      onAddresses: (key, addresses) => this.#announced.set(key, addresses),
      onReport: ({ message, key }) => onTrouble(key === undefined ? "mesh" : this.nameOf(key), message),
    });
    // The node may have stopped meanwhile.
    if (this.#isClosed) return await net.close();
    this.#net = net;
    net.relinked.subscribe((key) => this.#held.move(key));
    net.betterRoute.subscribe((key) => this.#resumable.move(key));
    this.#topics.attach(net.gossip);
    this.#asking = setInterval(() => {
      this.#saveAddresses();
      this.#followVersions();
      void this.#askWhyRefused();
    }, LOOK_MS);
    const port = net.chosenPort;
    if (port !== undefined && port !== this.#settings.port) this.#remember({ port });
    for (const [key, addresses] of Object.entries(this.#settings.addresses)) net.learn(key, addresses);
  }

  /** Announces a change of this node's abilities, and acts on those of other members. */
  #followVersions(): void {
    if (this.kept.self === undefined) return;
    const version = JSON.stringify(this.#version());
    if (version !== this.#announcedVersion) this.#net?.aboutChanged();
    this.#announcedVersion = version;
    if (this.versions.ruleSet === 1) return this.versions.noteVersions();
    if (this.#standings.isStale) {
      this.#renew();
    }
  }

  /** A member that refuses this node may lack the operation that admitted it, or know of its removal. */
  async #askWhyRefused(): Promise<void> {
    for (const { key, isRefused } of this.peers) {
      if (!isRefused || performance.now() < (this.#askedMs.get(key) ?? -Infinity) + ASK_MS) continue;
      this.#askedMs.set(key, performance.now());
      try {
        await askWhyRefused(await this.connect(key, "join"), this.kept);
      } catch {
        // It is asked again after ASK_MS.
      }
    }
  }

  async #closeNet(): Promise<void> {
    // They outlast a change of the configuration.
    if (this.#isClosed || this.isPaused) await this.#resumable.close();
    clearInterval(this.#asking);
    this.#saveAddresses();
    this.#topics.attach(undefined);
    this.#held.close();
    this.#streams.close();
    const net = this.#net;
    this.#net = undefined;
    await net?.close();
  }

  #take(stream: PeerStream): void {
    const { key, kind, duplex } = stream;
    const failed = (thrown: unknown) => {
      if (!this.#isClosed) this.#options.onTrouble(this.nameOf(key), reasonOf(thrown));
    };
    if (kind === "join") {
      const onAdmitted = (ruleSet: number) => this.versions.note([[key, ruleSet]]);
      serveJoin(stream, this.kept, this.#options.borrowPolicy?.(), onAdmitted).catch(failed);
      return;
    }
    const member = this.#member(key);
    if (member === undefined) return duplex.close();
    if (kind === "member") {
      this.#streams.talk(key, duplex).catch(failed);
      return;
    }
    const delays = this.#parts.flatMap((part) => part.delay?.(stream) ?? []);
    if (!this.versions.admits(key)) delays.push(this.#checkVersion(key).catch(failed));
    if (delays.length > 0) Promise.all(delays).then(() => this.#offer(stream)).catch(failed);
    else this.#offer(stream);
  }

  #offer(stream: PeerStream): void {
    const member = this.#isClosed || !this.versions.admits(stream.key) ? undefined : this.#member(stream.key);
    if (!member || !this.#parts.some((part) => part.take?.(stream, member))) stream.duplex.close();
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
      if (this.versions.ruleSet > 1 && this.versions.admits(key)) this.#abouts.delete(key);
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
    if (this.versions.ruleSet > 1) this.#followVersions();
    this.#net?.learn(key, about.addresses);
    this.#announced.set(key, about.addresses);
    // A node that has only just joined may be killed before the next interval, and must find its way back.
    if (this.#settings.addresses[key] === undefined) this.#saveAddresses();
  }

  /** Stores the members' addresses for the next start. */
  #saveAddresses(): void {
    const known = this.#settings.addresses;
    const fresh = [...this.#announced].filter(([key, addresses]) => known[key]?.join() !== addresses.join());
    this.#announced.clear();
    if (fresh.length === 0) return;
    this.#remember({
      addresses: { ...known, ...Object.fromEntries(fresh.map(([key, all]) => [key, [...all]])) },
    });
  }

  /** Saves hints that only help the next start. A failure is only reported: a full disk must not cost a connection. */
  #remember(hints: Partial<LocalSettings>): void {
    this.#settings = { ...this.#settings, ...hints };
    try {
      this.#options.folder.saveSettings(this.#settings);
    } catch (thrown) {
      this.#options.onTrouble("mesh", reasonOf(thrown));
    }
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
    const { cut, upgraded } = this.#standings.renew(others);
    this.#resumable.allow(this.#known.difference(cut));
    for (const key of cut) this.#net?.closeStreams(key);
    for (const member of upgraded) for (const part of this.#parts) part.met?.(member);
    for (const part of this.#parts) part.changed?.();
    if (self.removed && this.#net !== undefined) {
      this.#options.onTrouble("mesh", `${this.nameOf(self.removed.by)} has removed this node from the mesh`);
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

/** The pin of the configured TPM, if there is one. Throws if that gives no quote. */
export async function pinOf({ tpm }: MeshConfig = {}): Promise<TpmPin | undefined> {
  if (tpm === undefined) return undefined;
  const { quoteOf }: typeof import("../attestation/tpm/mod.ts") = await import(
    import.meta.resolve("../attestation/tpm/mod.ts")
  );
  const { key, pcrs } = await quoteOf(tpm, new Uint8Array());
  // machine/layout.ts defines the variable.
  return { key, pcrs, ...Deno.env.has("LUX9_MEASURED") && { servers: [] } };
}

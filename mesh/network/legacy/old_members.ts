import { NineError, parseAddress } from "../../../9p/mod.ts";
import type { Key } from "../../membership/mod.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { MemberStream } from "../tls/mod.ts";
import { Discovery, type DiscoveryOptions } from "./discovery.ts";
import { type About, TWINS_MAX } from "./held_frames.ts";
import type { HeldLink } from "./held_link.ts";
import { OldRelays } from "./old_relays.ts";
import { type OtherStreams, Pair } from "./pair.ts";

export interface OldMembersOptions {
  readonly own: Key;
  /** A random name of this process. */
  readonly run: string;
  readonly beatMs: number;
  /** Whether this node relays. */
  readonly relays: boolean;
  readonly p2p: Pick<P2p, "carry" | "open">;
  /** This node's addresses. */
  addresses(): readonly string[];
  /** The members with libp2p that this node has a direct link with. */
  linked(): Iterable<Key>;
  addressesOf(key: Key): readonly string[];
  /** The keys of which this node sees twins. */
  twins(): Iterable<Key>;
  /** Whether a member is away or relayed, so that a relay might help. */
  lacks(key: Key): boolean;
  /** Undefined for a key that is no member. */
  streamsOf(key: Key): OtherStreams | undefined;
  openDirect(key: Key, kind: "hold", signal: AbortSignal): Promise<MemberStream>;
  /** Opens a direct stream that is closed when the member is removed. */
  openCarrier(relay: Key): Promise<MemberStream>;
  learn(key: Key, addresses: readonly string[]): void;
  onTry(key: Key, addresses: readonly string[]): Promise<string[]>;
  onCall(key: Key, id: string, kind: string): Promise<void>;
  onDecline(key: Key, id: string, reason: string): void;
  /** A link has begun, been replaced, or ended for that reason. */
  onLink(key: Key, reason?: string): void;
  /** `named` or `relays.carried` may have changed. */
  onChange(): void;
}

/** The most other members in one `About`, and the most addresses of each. */
const OTHERS_MAX = 200;
const OTHERS_ADDRESSES_MAX = 4;
const ADDRESSES_MAX = 16;

/**
 * The members without libp2p. Each of them dials every other member, and expects a held link with it. A member counts as old
 * for as long as it has such a link, so an upgrade or a downgrade needs no other notice.
 */
export class OldMembers {
  readonly relays: OldRelays;
  readonly #options: OldMembersOptions;
  readonly #pairs = new Map<Key, Pair>();
  #discovery: Discovery | undefined;
  #isClosed = false;

  constructor(options: OldMembersOptions) {
    this.#options = options;
    this.relays = new OldRelays({ ...options, pairs: this.#pairs });
  }

  /** Answers to the old name in multicast DNS. */
  async discover(options: DiscoveryOptions): Promise<void> {
    this.#discovery = await Discovery.start(options);
    if (this.#isClosed) return this.#discovery?.close();
    this.#discovery?.announce();
  }

  lookAround(): void {
    this.#discovery?.ask();
  }

  link(key: Key): HeldLink | undefined {
    return this.#pairs.get(key)?.link;
  }

  /** The link of a member that dialled it, and so can be asked to dial back. */
  callable(key: Key): HeldLink | undefined {
    return this.#pairs.get(key)?.calls ? this.link(key) : undefined;
  }

  /** The links that are direct. */
  get direct(): Map<Key, HeldLink> {
    const links = [...this.#pairs].flatMap(([key, { link }]) =>
      link?.isRelayed === false ? [[key, link] as const] : []
    );
    return new Map(links);
  }

  /** The members that are or were old, and those that old ones are connected with. */
  get named(): Set<Key> {
    const others = [...this.#pairs.values()].flatMap(({ link }) => Object.keys(link?.about?.others ?? {}));
    return new Set([...this.#pairs.keys(), ...others]);
  }

  /** The old members of which this node sees twins. */
  get twinsSeen(): Key[] {
    return [...this.#pairs.values()].filter(({ hasTwin }) => hasTwin).map(({ key }) => key);
  }

  get twinsTold(): Key[] {
    return [...this.#pairs.values()].flatMap(({ toldTwins }) => toldTwins);
  }

  /** Dials a member whose port speaks no libp2p, or which is at the other end of a relayed libp2p link. */
  async dial(key: Key, signal: AbortSignal, isRelayed = false): Promise<void> {
    const { own, p2p, openDirect } = this.#options;
    await this.#adopt(
      key,
      await (isRelayed ? p2p.open(key, "hold", signal) : openDirect(key, "hold", signal)),
      own,
    );
    if (!this.link(key)) throw new NineError("EHOSTUNREACH", "It took neither libp2p nor a held link");
  }

  /** Takes an incoming stream if it is of an old kind, and returns whether it was. */
  take(key: Key, kind: string, stream: MemberStream, hold: () => void): boolean {
    if (kind === "hold") void this.#adopt(key, stream, key);
    else if (kind === "libp2p") {
      hold();
      this.#options.p2p.carry(key, false, stream);
    } else return false;
    return true;
  }

  /** For a member that is removed, or runs libp2p now. */
  forget(key: Key, reason: string): void {
    const pair = this.#pairs.get(key);
    this.#pairs.delete(key);
    pair?.close(reason);
  }

  beat(): void {
    if (this.#pairs.size === 0) return;
    for (const pair of this.#pairs.values()) {
      pair.beat();
      pair.link?.tell(this.#about(pair));
    }
    this.relays.beat([...this.named].filter(this.#options.lacks));
  }

  close(): void {
    this.#isClosed = true;
    this.#discovery?.close();
    this.#discovery = undefined;
    for (const key of [...this.#pairs.keys()]) this.forget(key, "The node stops");
  }

  async #adopt(key: Key, stream: MemberStream, dialler: Key): Promise<void> {
    const streams = this.#options.streamsOf(key);
    if (!streams || this.#isClosed) return stream.close();
    await this.#pairs.getOrInsertComputed(key, () => this.#pair(key, streams)).adopt(stream, dialler);
  }

  #pair(key: Key, streams: OtherStreams): Pair {
    const { own, beatMs, learn, onTry, onCall, onDecline, onLink, onChange } = this.#options;
    return new Pair(key, {
      own,
      beatMs,
      streams,
      about: (pair) => this.#about(pair),
      onAbout: ({ addresses, others }) => {
        for (const [other, theirs] of [[key, addresses] as const, ...Object.entries(others)]) {
          learn(other, theirs);
        }
        onChange();
      },
      onTry: (addresses) => onTry(key, addresses),
      onCall: (id, kind) => onCall(key, id, kind),
      onDecline: (id, reason) => onDecline(key, id, reason),
      onChange: (reason) => onLink(key, reason),
    });
  }

  #about({ key, link }: Pair): About {
    const { addresses, addressesOf, linked, relays, run, twins } = this.#options;
    const others = [...this.direct.keys(), ...linked()].filter((other) => other !== key).slice(0, OTHERS_MAX);
    const seen = link?.isRelayed === false ? parseAddress(link.stream.address) : undefined;
    return {
      addresses: addresses().slice(0, ADDRESSES_MAX),
      seen: seen?.net === "tcp" ? seen.host : "",
      relays,
      others: Object.fromEntries(
        others.map((other) => [other, addressesOf(other).slice(0, OTHERS_ADDRESSES_MAX)]),
      ),
      run,
      twins: [...twins()].slice(0, TWINS_MAX),
      libp2p: true,
    };
  }
}

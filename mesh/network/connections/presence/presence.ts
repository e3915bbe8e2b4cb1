import { stretched } from "../../../../lib/time/slowdown.ts";
import { reasonOf } from "../../../../os/mod.ts";
import type { Signer } from "../../../membership/mod.ts";
import type { Link, P2p } from "../../libp2p/mod.ts";
import { recordDelayBeats } from "../../overlay/mod.ts";
import { type AddressBook, hostOf } from "../address_book.ts";
import { Comparisons } from "./comparisons.ts";
import { SILENT_BEATS } from "./contact.ts";
import { degree } from "./degree.ts";
import { Members, type MembersOptions } from "./members.ts";
import { isDialableByAll, type PresenceRecord, RECORD_MAX } from "./record.ts";
import { isMisdeed, type OwnFields, Records } from "./records.ts";
import type { Gossip, Key, NetOptions, NetReport, Verdict } from "../types.ts";

export interface PresenceOptions
  extends
    Pick<MembersOptions, "beatMs" | "ways">,
    Pick<NetOptions, "mesh" | "degree" | "about" | "onPeer" | "onNeighbours" | "onRestart" | "onAddresses"> {
  readonly signer: Signer;
  readonly run: string;
  readonly relays: boolean;
  readonly p2p: P2p;
  readonly gossip: Gossip;
  readonly book: AddressBook;
  addresses(): readonly string[];
  report(report: NetReport): void;
}

const TOPIC = "presence";
/** Changes are gathered for this long before a new plan, and for longer in a large mesh, where a plan costs more. */
const GATHER_MS = 5;
const GATHER_MS_PER_MEMBER = 0.1;
/** A node signs at most so many records in a beat. Each goes over every link, so in a large mesh they are fewer, down to one. */
const RECORDS_A_BEAT = { max: 5, timesMembers: 40 };
/** A key counts as having twins for this long after the last sign of them. */
const TWIN_MS = 60_000;

/** Keeps this node's record, the others' records and the links in step with each other. */
export class Presence {
  readonly members: Members;
  readonly records: Records;
  readonly comparisons: Comparisons;
  readonly #options: PresenceOptions;
  /** When libp2p last saw two processes with a member's key. */
  readonly #twinAt = new Map<Key, number>();
  /** The host as which each member last saw this node, and the one that its link came from. */
  readonly #hosts = new Map<Key, { seen?: string; from?: string }>();
  #planning: ReturnType<typeof setTimeout> | undefined;
  #publishing: ReturnType<typeof setTimeout> | undefined;
  #publishedAt = -Infinity;
  /** Since when a change that can wait is in no record. */
  #unsentAt: number | undefined;
  #through = "";
  #isClosed = false;

  constructor(options: PresenceOptions) {
    this.#options = options;
    const { p2p, gossip, signer } = options;
    this.records = new Records({
      ...options,
      isMember: (key) => this.members.contacts.has(key),
      onNews: (record, before) => this.#learn(record, before),
      onStale: () => this.changed(),
    });
    this.members = new Members({
      ...options,
      own: signer.key,
      degree: options.degree ?? degree(),
      states: this.records.states,
      onChange: () => this.changed(),
      onPeer: (peer) => options.onPeer?.(peer),
      onNeighbours: () => options.onNeighbours?.(),
    });
    this.comparisons = new Comparisons({
      records: this.records,
      open: (key, signal) => p2p.open(key, "records", signal),
      isWanted: (key) => this.members.wanted.has(key),
      hostOf: (key) => hostOf(p2p.links.get(key)?.address ?? ""),
      onSeen: (key, host) => this.#noteHost(key, "seen", host),
      onFail: (key, thrown) => isMisdeed(thrown) && options.report({ message: reasonOf(thrown), key }),
    });
    gossip.subscribe(TOPIC, { validate: (bytes, from) => this.#validate(bytes, from) });
  }

  /** The keys of which this node sees twins, its own among them. */
  get twinsSeen(): Key[] {
    const now = performance.now();
    const linked = [...this.#twinAt].filter(([, at]) => now - at < TWIN_MS).map(([key]) => key);
    const own = this.records.hasTwin ? [this.#options.signer.key] : [];
    return [...new Set([...own, ...linked])];
  }

  /** The keys of which members that are there see twins. */
  get twinsTold(): Key[] {
    const there = [...this.records.states.values()].filter(({ key }) =>
      this.members.contacts.get(key)?.isThere
    );
    return there.flatMap(({ twins }) => twins);
  }

  /** This node's host as a linked member sees it. */
  seenBy(key: Key): string | undefined {
    return this.#hosts.get(key)?.seen;
  }

  /** Sets the other members. Returns whether they have changed. */
  allow(keys: ReadonlySet<Key>): boolean {
    const { signer } = this.#options;
    const { contacts } = this.members;
    if (keys.size === contacts.size && keys.isSubsetOf(contacts)) return false;
    for (const key of this.members.allow(keys)) {
      this.comparisons.unlinked(key);
      this.#twinAt.delete(key);
      this.#hosts.delete(key);
    }
    this.records.states.keep((key) => key === signer.key || keys.has(key));
    // The records of new members were dropped as those of strangers.
    this.comparisons.changed();
    this.changed();
    return true;
  }

  linked(link: Link): void {
    const { key, speaks, relay, address } = link;
    if (!this.members.contacts.has(key)) return;
    this.members.linked(link);
    if (speaks !== "node") return;
    this.comparisons.linked(key);
    if (relay === undefined) this.#noteHost(key, "from", hostOf(address));
  }

  unlinked(key: Key, reason: string, isSilent: boolean): void {
    this.comparisons.unlinked(key);
    this.members.unlinked(key, reason, isSilent);
  }

  sawTwin(key: Key): void {
    if (this.members.contacts.has(key)) this.#twinAt.set(key, performance.now());
    this.changed();
  }

  /** Adds addresses of a member, which is dialled again if they are new. */
  learn(key: Key, addresses: readonly string[]): void {
    const contact = this.members.contacts.get(key);
    if (contact && this.#options.book.learn(key, addresses)) this.members.found(contact);
  }

  /** Soon makes a new plan, and a new record. */
  changed(): void {
    if (this.#isClosed) return;
    const gatherMs = stretched(GATHER_MS + GATHER_MS_PER_MEMBER * this.members.contacts.size);
    this.#planning ??= setTimeout(() => this.#reporting(() => this.#plan()), gatherMs);
  }

  beat(): void {
    this.members.beat();
    this.comparisons.beat();
    // A twin is forgotten, or outbid again, by time alone.
    if (this.records.states.get(this.#options.signer.key)?.twins.length) this.changed();
    if (this.#unsentAt !== undefined) this.changed();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#planning);
    clearTimeout(this.#publishing);
    for (const key of this.members.allow(new Set())) this.comparisons.unlinked(key);
  }

  #plan(): void {
    const { addresses, beatMs } = this.#options;
    this.#planning = undefined;
    this.members.plan(isDialableByAll(addresses()));
    const { max, timesMembers } = RECORDS_A_BEAT;
    const rate = Math.max(1, Math.min(max, timesMembers / this.members.contacts.size));
    const restMs = this.#publishedAt + stretched(beatMs / rate) - performance.now();
    if (this.#isClosed) return;
    if (restMs <= 0) this.#publish();
    else this.#publishing ??= setTimeout(() => this.#reporting(() => this.#publish()), restMs);
  }

  #publish(): void {
    const { p2p, gossip } = this.#options;
    clearTimeout(this.#publishing);
    this.#publishing = undefined;
    const fields = this.#fields();
    if (fields.through.join() !== this.#through) p2p.reserve(fields.through);
    this.#through = fields.through.join();
    const record = this.#canWait(fields) ? undefined : this.records.renew(fields);
    if (record) {
      this.#publishedAt = performance.now();
      if (this.members.edges.size > 0) gossip.publish(TOPIC, record.bytes);
      this.comparisons.changed();
    }
    this.comparisons.flush();
  }

  /** Whether the new fields differ from the last record's only in ways that others need not know yet. */
  #canWait(fields: OwnFields): boolean {
    const { signer: { key: own }, beatMs } = this.#options;
    const { members: { edges, wanted, contacts }, records } = this;
    const { states } = records;
    const unsentAt = this.#unsentAt ?? performance.now();
    this.#unsentAt = undefined;
    const last = states.get(own);
    if (!last || !records.differsOnlyInLinks(fields)) return false;
    const before = new Set(last.through);
    const now = new Set(fields.through);
    const hasOtherRelays = (now.size > 0 && now.isDisjointFrom(before)) ||
      now.symmetricDifference(before).keys().some((key) => !last.isOpenRelay && states.get(key)?.isOpenRelay);
    const beats = recordDelayBeats({ own, states, links: edges, wanted, members: contacts.size });
    if (hasOtherRelays || performance.now() - unsentAt >= stretched(beats * beatMs)) return false;
    this.#unsentAt = unsentAt;
    return true;
  }

  #fields(): OwnFields {
    const { addresses, relays, about } = this.#options;
    const { members, records: { states } } = this;
    const isOpen = (key: Key) => Number(states.get(key)?.isOpenRelay);
    // A member that is wanted and not reached directly may have no other way here than a link that is not wanted.
    const { isStranded } = members;
    // A reservation outlasts the link's grace, as the Worker asks for it again.
    const through = [...members.edges].filter((key) => {
      const { isNeighbour, route } = members.contacts.get(key)!;
      return (isNeighbour || isStranded) && route?.way === "direct" && states.get(key)?.relays;
    }).sort().sort((a, b) => isOpen(b) - isOpen(a));
    return {
      addresses: addresses().slice(0, RECORD_MAX.addresses),
      links: [...members.edges].sort().slice(0, RECORD_MAX.links),
      relays,
      through: through.slice(0, RECORD_MAX.through),
      twins: this.twinsSeen,
      // A copy, so that a later change shows as a difference.
      about: structuredClone(about),
    };
  }

  #validate(bytes: Uint8Array, from: Key): Verdict {
    try {
      // A record that a comparison has brought first still has to reach the others.
      return this.records.receive(bytes) === "useless" ? "ignore" : "accept";
    } catch (thrown) {
      if (!isMisdeed(thrown)) throw thrown;
      this.#options.report({ message: reasonOf(thrown), key: from });
      return "reject";
    }
  }

  #learn(record: PresenceRecord, before: PresenceRecord | undefined): void {
    const { beatMs, onAddresses, onRestart } = this.#options;
    const { key, addresses } = record;
    const contact = this.members.contacts.get(key)!;
    if (addresses.join() !== before?.addresses.join()) {
      contact.moved();
      onAddresses?.(key, addresses);
    }
    this.learn(key, addresses);
    if (!contact.link && record.through.join() !== before?.through.join()) contact.redialler.retry();
    this.comparisons.changed();
    this.changed();
    // A member that was away brings its new record with it, which is no second event.
    const wasThere = contact.isThere && Date.now() - contact.peer.since > SILENT_BEATS * beatMs;
    if (before && before.run !== record.run && wasThere) onRestart?.(contact.peer);
  }

  /** A router's new address breaks streams without notice: those with one member if it is the member's router, else all. */
  #noteHost(key: Key, which: "seen" | "from", host: string): void {
    const contact = this.members.contacts.get(key);
    if (host === "" || !contact) return;
    const hosts = this.#hosts.getOrInsert(key, {});
    if (hosts[which] !== undefined && hosts[which] !== host) {
      const isOwn = (host: string) => this.#options.addresses().map(hostOf).includes(host);
      const isRouter = which === "seen" && !isOwn(host) && !isOwn(hosts[which]);
      for (const { streams } of isRouter ? this.members.contacts.values() : [contact]) streams.doubt();
    }
    hosts[which] = host;
  }

  /** For work that a timer begins: an exception there would end the process. */
  #reporting(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.#options.report({ message: reasonOf(thrown) });
    }
  }
}

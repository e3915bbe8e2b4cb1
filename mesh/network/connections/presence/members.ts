import { slowdown, stretched } from "../../../../lib/time/slowdown.ts";
import { reasonOf } from "../../../../os/mod.ts";
import type { Link, P2p } from "../../libp2p/mod.ts";
import { type LinkStates, Overlay, type Plan } from "../../overlay/mod.ts";
import { type AddressBook, hostOf } from "../address_book.ts";
import { Contact, type ContactOptions, SILENT_BEATS } from "./contact.ts";
import type { PresenceRecord } from "./record.ts";
import type { Key, NetReport, Peer } from "../types.ts";

export interface MembersOptions {
  readonly own: Key;
  readonly beatMs: number;
  readonly degree: number;
  readonly p2p: Pick<P2p, "hangUpIfIdle">;
  readonly book: AddressBook;
  readonly states: LinkStates<PresenceRecord>;
  /** How a member is dialled and probed. */
  ways(key: Key): Pick<ContactOptions, "dial" | "probe">;
  /** The plan is to be made again. */
  onChange(): void;
  onPeer(peer: Peer): void;
  onNeighbours(): void;
  report(report: NetReport): void;
}

/** A link that this node has dialled and does not want is kept for so many beats after its last use. */
const LINGER_BEATS = 6;
const SETTLE_BEATS = 0.5;
/** For each step of its slowdown, a node in a large mesh dials only its usual neighbours for so many beats after the mesh last filled. */
const CALM_BEATS = 10;
/** Neighbours that go within so many beats were lost at once. */
const AT_ONCE_BEATS = 5;

/** The other members: carries out the plan of the overlay by dialling and hanging up, and says who is there. */
export class Members {
  readonly contacts = new Map<Key, Contact>();
  readonly #options: MembersOptions;
  readonly #overlay: Overlay;
  #plan: Plan | undefined;
  /** The members with a libp2p link. */
  readonly #linked = new Map<Key, Link>();
  /** When this node last tried to hang up on each link. */
  readonly #dismissedAt = new Map<Key, number>();
  /** When links that were wanted have failed, for `AT_ONCE_BEATS`. */
  readonly #failedAt = new Map<Key, number>();
  #edges: ReadonlySet<Key> = new Set();
  #beatAt = performance.now();
  #awakeAt = 0;
  /** The most members that were there since the start, and when that number last grew. */
  #growth = { there: 0, at: performance.now() };

  constructor(options: MembersOptions) {
    this.#options = options;
    const { beatMs } = options;
    const isCalm = () => this.#isCalm;
    slowdown.countWaits();
    this.#overlay = new Overlay({
      ...options,
      get holdMs(): number {
        return stretched(SILENT_BEATS * beatMs);
      },
      lingerMs: LINGER_BEATS * beatMs,
      get settleMs(): number {
        return isCalm() ? Infinity : (slowdown.factor - 1 + SETTLE_BEATS) * beatMs;
      },
    });
  }

  /** The members that this node's record names as links. */
  get edges(): ReadonlySet<Key> {
    return this.#edges;
  }

  /** The members that the last plan wants a link with. */
  get wanted(): ReadonlySet<Key> {
    return this.#plan?.wanted ?? new Set();
  }

  /** Whether the graph reaches a member that is wanted, and no direct link does. */
  get isStranded(): boolean {
    return this.wanted.keys().some((key) =>
      this.#plan!.there.has(key) && this.contacts.get(key)?.lacksDirectWay
    );
  }

  /** The direct libp2p links with nodes. */
  get direct(): Link[] {
    return [...this.#linked.values()].filter(({ relay }) => relay === undefined);
  }

  /** Sets the members, and returns those that are none any more. */
  allow(keys: ReadonlySet<Key>): Key[] {
    const { own, beatMs, ways, onChange } = this.#options;
    const removed = [...this.contacts.keys()].filter((key) => !keys.has(key));
    for (const key of removed) {
      const contact = this.contacts.get(key)!;
      for (const each of [this.contacts, this.#linked, this.#dismissedAt]) each.delete(key);
      contact.close();
    }
    for (const key of keys) {
      if (this.contacts.has(key)) continue;
      this.contacts.set(key, new Contact(key, { ...ways(key), isSecond: own > key, beatMs, onChange }));
    }
    this.#overlay.allow(keys);
    return removed;
  }

  linked(link: Link): void {
    if (link.speaks === "node") this.#linked.set(link.key, link);
    this.contacts.get(link.key)?.linked(link);
  }

  unlinked(key: Key, reason: string, isSilent: boolean): void {
    const contact = this.contacts.get(key);
    const isMeant = performance.now() - (this.#dismissedAt.get(key) ?? -Infinity) < this.#options.beatMs / 2;
    this.#linked.delete(key);
    this.#dismissedAt.delete(key);
    contact?.unlinked(reason, { isSilent, isMeant, isDialable: this.isDialable(key) });
  }

  /** Keeps a link that was made for a stream. */
  use(key: Key): void {
    this.#overlay.use(key, performance.now());
  }

  /** Whether this node has reached the member at an address, or its link comes from one of its own addresses. */
  isDialable(key: Key): boolean {
    const { book, states } = this.#options;
    const link = this.contacts.get(key)?.link;
    if (book.hasWorked(key)) return true;
    if (!link || link.relay !== undefined) return false;
    return states.get(key)?.addresses.map(hostOf).includes(hostOf(link.address)) ?? false;
  }

  /** Makes and applies a new plan. */
  plan(isOpen: boolean): void {
    const { onPeer, onNeighbours } = this.#options;
    const now = performance.now();
    const contacts = [...this.contacts.values()];
    const before = this.#edges;
    this.#edges = new Set(contacts.filter(({ isEdge }) => isEdge).map(({ key }) => key));
    this.#noteLosses(before, now);
    const { there, wanted } = this.#plan = this.#overlay.plan({ links: this.#edges, isOpen }, now);
    if (there.size > this.#growth.there) this.#growth = { there: there.size, at: now };
    const news: Contact[] = [];
    let hasNewNeighbours = false;
    for (const contact of contacts) {
      const { key, isNeighbour } = contact;
      const isWanted = wanted.has(key);
      if (contact.place({ isReached: there.has(key), isWanted })) news.push(contact);
      hasNewNeighbours ||= contact.isNeighbour !== isNeighbour;
    }
    for (const { peer } of news) this.#reporting(() => onPeer(peer));
    if (hasNewNeighbours) this.#reporting(onNeighbours);
    if (this.#edges.size === 0 && before.size > 0) this.#sweep();
  }

  beat(): void {
    const { beatMs, onChange } = this.#options;
    const now = performance.now();
    // A process that was not scheduled for a while has not read its sockets, so silence counts from now.
    if (now - this.#beatAt > 2 * beatMs) this.#awakeAt = now;
    this.#beatAt = now;
    for (const contact of this.contacts.values()) contact.beat(now, this.#awakeAt);
    if (this.#plan?.isHolding) onChange();
    this.#prune(now);
    if (Math.random() * slowdown.factor < 1) this.#sweep();
  }

  /** Dials a member for which a first address is known, if this node has no link yet. */
  found(contact: Contact): void {
    contact.redialler.retry();
    const isAlone = this.#edges.size === 0 && this.#dialling < this.#options.degree;
    if (isAlone && !this.#isCalm && !contact.isThere && !contact.isWanted) void contact.redialler.dial();
  }

  get #dialling(): number {
    return [...this.contacts.values()].filter(({ redialler }) => redialler.isDialling).length;
  }

  /** After a power cut the neighbours are starting too, and stand-ins for them would take their processor time. */
  get #isCalm(): boolean {
    const { degree, beatMs } = this.#options;
    return this.contacts.size > 2 * degree &&
      performance.now() - this.#growth.at < (slowdown.factor - 1) * CALM_BEATS * beatMs;
  }

  #sweep(): void {
    if (this.#isCalm) return;
    const absent = [...this.contacts.values()]
      .filter(({ key, isThere, redialler }) => !isThere && redialler.isIdle && this.#options.book.has(key));
    if (absent.length === 0) return;
    for (const key of this.#overlay.sweep(absent.map(({ key }) => key), this.#dialling, Math.random)) {
      void this.contacts.get(key)!.redialler.dial();
    }
  }

  /** Hangs up on links that this node has dialled and needs no longer. The other end does so with its own. */
  #prune(now: number): void {
    const dialled = [...this.#linked.values()].filter(({ isDialler }) => isDialler).map(({ key }) => key);
    const { spare, hasChanged } = this.#overlay.prune(dialled, now);
    for (const key of spare) {
      this.#dismissedAt.set(key, now);
      this.#options.p2p.hangUpIfIdle(key);
    }
    if (hasChanged) this.#options.onChange();
  }

  #noteLosses(before: ReadonlySet<Key>, now: number): void {
    const { beatMs, report } = this.#options;
    for (const [key, at] of this.#failedAt) {
      if (this.#edges.has(key) || now - at > AT_ONCE_BEATS * beatMs) this.#failedAt.delete(key);
    }
    const lost = [...before].filter((key) => !this.#edges.has(key) && this.contacts.get(key)?.isNeighbour);
    if (lost.length === 0) return;
    for (const key of lost) this.#failedAt.set(key, now);
    // New neighbours may have come already, before the last of the former ones has gone.
    const firstAt = Math.min(...this.#failedAt.values());
    const isAnyLeft = [...this.#edges].map((key) => this.contacts.get(key)!)
      .some(({ isNeighbour, neighbourAt }) => isNeighbour && neighbourAt < firstAt);
    if (this.#failedAt.size < 2 || isAnyLeft) return;
    const names = [...this.#failedAt.keys()].map((key) => key.slice(0, 8)).join(", ");
    report({ message: `All neighbours were lost at once (${names}): this node dials other members` });
    this.#failedAt.clear();
  }

  #reporting(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.#options.report({ message: reasonOf(thrown) });
    }
  }
}

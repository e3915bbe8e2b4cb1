import { stretched } from "../../../lib/time/slowdown.ts";
import type { P2p } from "../libp2p/mod.ts";
import type { AddressBook } from "./address_book.ts";
import type { Contact } from "./presence/contact.ts";
import type { Key, NetOptions } from "./types.ts";

/**
 * The interval, in beats, at which absent members are looked for by multicast DNS, with up to `ASK_MEMBERS` that are there.
 * Every node in the local network answers, and reads all answers. So the interval grows with the square of their number.
 */
const ASK_BEATS = 30;
const ASK_MEMBERS = 7;
/** A node of a larger mesh first tries the addresses that it knows for so many beats. */
const FIRST_ASK_BEATS = 3;
/** The most non-members whose addresses are kept. */
const STRANGERS_MAX = 64;

export interface DiscoveryOptions {
  readonly config: Pick<NetOptions, "mdns" | "members">;
  readonly p2p: Pick<P2p, "lookAround">;
  readonly book: Pick<AddressBook, "size">;
  readonly contacts: ReadonlyMap<Key, Contact>;
  readonly closing: AbortSignal;
  /** The number of heartbeats so far, which is the clock of the queries. */
  beats(): number;
  learn(key: Key, addresses: readonly string[]): void;
}

/** Finds members in the local network by multicast DNS: decides when to query, and which answers to keep. */
export class Discovery {
  readonly #options: DiscoveryOptions;
  #askedBeat = 0;

  constructor(options: DiscoveryOptions) {
    this.#options = options;
  }

  /** Asks at once, unless the mesh is large. */
  start(): void {
    if ((this.#options.config.members ?? 0) <= ASK_MEMBERS) this.query();
  }

  /** Asks the local network for members now. */
  query(): void {
    const { config, closing, p2p, beats } = this.#options;
    if (config.mdns === false || closing.aborted) return;
    this.#askedBeat = beats();
    p2p.lookAround();
  }

  /** Brings the next query forward, for a node that is linked to none of its `members` other members. */
  querySoon(members: number): void {
    this.#askedBeat = members < ASK_MEMBERS ? -Infinity : this.#options.beats() - ASK_BEATS + FIRST_ASK_BEATS;
  }

  /** Queries if one of these members is missing and the interval has passed. */
  queryIfDue(contacts: readonly Contact[]): void {
    const there = contacts.filter(({ isThere }) => isThere).length;
    const intervalBeats = stretched(ASK_BEATS) * Math.ceil((there + 1) / ASK_MEMBERS) ** 2;
    const isDue = this.#options.beats() - this.#askedBeat >= intervalBeats;
    const isMissing = there === 0 || contacts.some(({ isWanted, isThere }) => isWanted && !isThere);
    if (isDue && isMissing) this.query();
  }

  /** Takes an answer. Answers are unauthenticated, so only a few of non-members are kept, for joining. */
  found(key: Key, addresses: readonly string[]): void {
    const { contacts, book, learn } = this.#options;
    if (contacts.has(key) || book.size < contacts.size + STRANGERS_MAX) learn(key, addresses);
  }
}

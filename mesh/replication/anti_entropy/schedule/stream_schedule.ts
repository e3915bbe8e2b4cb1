import { backOffMs } from "../../../../os/mod.ts";
import { AntiEntropySchedule, CHECK_MS, recordsIn, STATEMENT_MS } from "./anti_entropy_schedule.ts";
import { type Contact, FAILURES_OF_HOLE, PURPOSE } from "./contact.ts";
import { ContentSearch } from "./content_search.ts";
import { type Holders, Neighbourhood, type NeighbourhoodOptions } from "./neighbourhood.ts";
import type { Ties } from "./ties.ts";

/** A stream is closed this long after its last exchange, question and comparison. */
const IDLE_MS = { exchange: 20_000, question: 10_000, comparison: 3000 };
/** A neighbour off the tree is told of changes when none came for about this long, and at the latest after the second. */
const SETTLED_MS = 4000;
const UNTOLD_MS_MAX = 30_000;
/** How long the tree has to bring the heads that a peer has sent, and those that came by gossip. It doubles with each try. */
const CLAIM_MS = 1000;
const GOSSIP_MS = 4000;
/** After so many tries, an exchange begins although the peer is busy. */
const TRIES_MAX = 6;
/** So many holders, on average, turn to the writer at the first try. */
const PULLERS = 6;
const REDIAL = { firstMs: 500, lastMs: 30_000 };
/** Of two holders that meet, the one with the higher key waits this long for the other's dial. */
const YIELD_MS = 500;
/** How long a peer's request for changes holds. Each periodic comparison renews it. */
const FOLLOW_MS = 3 * CHECK_MS;
/** The shortest interval between two visits to holders that are no neighbours. */
const VISIT_MS_MIN = 5000;
/** The shortest interval at which a peer gets the statements of all replicas, unless all holders are neighbours. */
const RELAY_MS = 2 * 60_000;

export interface StreamScheduleOptions extends NeighbourhoodOptions {
  /** From 0 to 1. */
  random(): number;
}

/** The state of this replica. */
export interface Own {
  readonly has: string;
  /** The change was written here. */
  readonly isLocal?: boolean;
  /** Contents are missing here that a peer may have. */
  readonly lacks?: boolean;
  readonly isDamaged?: boolean;
  readonly isOnDemand?: boolean;
}

/** A peer's report on its replica, with the fields of the frame `known`. */
export interface Hint {
  readonly has: string;
  readonly told: readonly string[];
  readonly lacks: boolean;
  readonly isQuiet?: boolean;
  readonly pulls?: boolean;
  readonly follows?: boolean;
  readonly wakes?: boolean;
}

/** The hellos on a new stream. */
export interface Greeting {
  /** The peer's heads, if it sent them, and those that it was sent. */
  readonly has: string | undefined;
  readonly told: string;
  readonly isOnDemand?: boolean;
  readonly isHeld?: boolean;
}

export type Act =
  | { readonly peer: string; readonly act: "dial" | "close" | "exchange" }
  | { readonly peer: string; readonly act: "tell"; readonly hint: Hint };

/**
 * Decides to which holders of a volume a stream is open, and which streams run exchanges. Pure: events and the time are
 * arguments, and `due` returns the actions. `AntiEntropySchedule` orders the exchanges on the active streams.
 *
 * It is Plumtree (Leitão, Pereira and Rodrigues, "Epidemic broadcast trees", 2007) with a tree that is computed, not grown:
 *
 * 1. A change goes along the branches of the tree at once. Where all holders are neighbours, the writer tells each.
 * 2. The writer gossips its heads. A holder to which the tree does not bring them turns to its neighbours, and the writer.
 * 3. Without such gossip, a holder tells its other neighbours when the changes pause. One that is behind asks for an exchange.
 * 4. Convergence depends on none of this: neighbours compare heads periodically, and each holder visits all others in turn.
 *    A holder that is no neighbour and had news becomes one.
 * 5. A stream is closed when it is idle, unless it is held, or the peer should have this replica's changes and differs.
 */
export class StreamSchedule {
  readonly #options: StreamScheduleOptions;
  readonly #exchanges: AntiEntropySchedule;
  readonly #search = new ContentSearch();
  readonly #others: Neighbourhood;
  #own: Own = { has: "0" };
  #visitedMs: number | undefined;
  #visits: number;

  constructor(options: StreamScheduleOptions) {
    this.#options = options;
    this.#others = new Neighbourhood(options);
    this.#exchanges = new AntiEntropySchedule(options);
    this.#visits = Math.floor(options.random() * 2 ** 20);
  }

  setHolders(holders: Holders, nowMs: number): void {
    const before = new Set(this.#isSearching ? this.sources() : []);
    this.#others.setHolders(holders);
    const come = this.#isSearching ? this.sources().find((key) => !before.has(key)) : undefined;
    if (come !== undefined) this.#search.begin(nowMs, come);
  }

  /** Sets the holders that are branches whatever the tree says. */
  need(keys: readonly string[]): void {
    this.#others.need(keys);
  }

  changed(own: Own, nowMs: number): void {
    const before = this.#own;
    const wasSearching = this.#isSearching;
    this.#own = own;
    this.#exchanges.changed(own.has, own.lacks ?? false);
    if (!this.#isSearching) this.#search.end();
    else if (!wasSearching) this.#search.begin(nowMs);
    this.#others.setOnDemand(own.isOnDemand ?? false);
    if (own.has === before.has) return;
    for (const contact of this.#others.contacts.values()) {
      const { key, stream, has } = contact;
      if (stream === "active" || has === own.has || !this.#others.isNeighbour(key, nowMs)) continue;
      if (own.isLocal ? this.#others.isDirect(key, nowMs) : this.#others.isBranch(key, nowMs)) {
        contact.intend(PURPOSE.exchange);
      } else this.#tellLater(contact, nowMs);
    }
  }

  /** A change is about to come: tells the holders that `changed` will send it to. */
  announce(isLocal: boolean, nowMs: number): void {
    for (const contact of this.#others.contacts.values()) {
      const { key } = contact;
      if (!(isLocal ? this.#others.isDirect(key, nowMs) : this.#others.isBranch(key, nowMs))) continue;
      contact.isWakeDue = true;
      contact.intend(PURPOSE.compare);
    }
  }

  /** More contents are missing or damaged: asks the active peers at once, and then the other holders. */
  want(nowMs: number, only?: string): void {
    this.#exchanges.want(only);
    if (this.#isSearching) this.#search.begin(nowMs, only ?? this.sources()[0]);
  }

  /** The write rights have changed, so refused records may be accepted now. */
  allowed(): void {
    this.#exchanges.allowed();
  }

  /** The holders that may be dialled, those first that are likeliest to have missing contents. */
  sources(): string[] {
    return this.#others.sources();
  }

  /** A stream to the peer has opened, and replaces any earlier one. */
  opened(key: string, { has, told, isOnDemand = false, isHeld = false }: Greeting, nowMs: number): void {
    const contact = this.#others.contact(key);
    if (isHeld || contact.stream === "active") contact.intend(PURPOSE.exchange);
    this.#exchanges.left(key, nowMs);
    Object.assign(contact, { stream: "quiet", isHeld, isOnDemand, has, failures: 0, notBeforeMs: 0 });
    contact.closeMs = nowMs + IDLE_MS.comparison;
    contact.wasTold(told);
    if (told !== this.#own.has) contact.intend(PURPOSE.compare);
    // A request for changes has to be renewed, which a hello does not do.
    if (!this.#others.follows(key)) contact.checkMs = this.#later(nowMs, CHECK_MS);
    if (has !== undefined) this.#compared(contact, has, nowMs);
    this.#others.judge(contact);
  }

  /** A dial has failed, or its stream ended before the peer's hello. `isFinal`: the peer said that it takes no streams. */
  failed(key: string, nowMs: number, isFinal = false): void {
    const contact = this.#others.contact(key);
    if (contact.isOpen) return;
    contact.stream = "closed";
    contact.failures = Math.max(contact.failures + 1, isFinal ? FAILURES_OF_HOLE : 0);
    contact.notBeforeMs = this.#later(nowMs, backOffMs(REDIAL, contact.failures));
    if (!this.#others.isNeighbour(key, nowMs)) contact.purpose = PURPOSE.none;
    if (!contact.claim?.isGossip) contact.claim = undefined;
    this.#search.answered(key, nowMs);
    this.#others.judge(contact);
  }

  /** The last stream to the peer has ended. */
  closed(key: string, nowMs: number): void {
    const contact = this.#others.contacts.get(key);
    if (!contact?.isOpen) return;
    const wasCut = contact.stream === "active" && this.#exchanges.differs(key);
    contact.stream = "closed";
    this.#exchanges.left(key, nowMs);
    this.#search.answered(key, nowMs);
    if (wasCut && this.#others.isDirect(key, nowMs)) {
      contact.intend(PURPOSE.exchange);
      // The first time is no fault: the peer may have found the stream idle just as a change came.
      contact.notBeforeMs = this.#later(nowMs, backOffMs(REDIAL, contact.setbacks++));
    } else if (contact.told !== this.#own.has && this.#others.isNeighbour(key, nowMs)) {
      this.#tellLater(contact, nowMs);
    }
    if (wasCut && contact.has !== undefined) this.#compared(contact, contact.has, nowMs);
    this.#others.judge(contact);
  }

  /** The stream carries a question or contents. */
  used(key: string, nowMs: number): void {
    const contact = this.#others.contacts.get(key);
    // An active stream off the tree causes needless exchanges, so questions must not keep it.
    if (contact === undefined || contact.stream === "active" && !this.#others.isDirect(key, nowMs)) return;
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.question);
  }

  /** Takes a peer's hint. One that is not quiet makes the stream active. */
  heard(key: string, { has, told, lacks, isQuiet, pulls, follows }: Hint, nowMs: number): void {
    const contact = this.#others.contacts.get(key);
    if (!contact?.isOpen) return;
    if (follows !== undefined) contact.followsUntilMs = follows ? nowMs + FOLLOW_MS : -Infinity;
    if (!isQuiet) this.#activate(contact, nowMs);
    this.#compared(contact, has, nowMs);
    if (contact.stream === "active") {
      this.#exchanges.heard(key, has, told, lacks, nowMs);
      return this.#others.judge(contact);
    }
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.comparison);
    if (has !== this.#own.has) {
      // A busy replica lets the peer ask again, so that a large change is not sent from its writer to each holder.
      if (pulls && !this.#exchanges.isBusy) contact.intend(PURPOSE.exchange);
      else if (!this.#isAhead(has) && contact.told !== this.#own.has) contact.intend(PURPOSE.compare);
    }
    this.#others.judge(contact);
  }

  /** A holder has gossiped its heads. Returns whether they are ahead of this replica's. */
  gossiped(key: string, has: string, nowMs: number): boolean {
    if (!this.#others.mayDial(key)) return false;
    const contact = this.#others.contact(key);
    contact.gossiped = has;
    contact.gossipedMs = nowMs;
    contact.claim ??= this.#claimOf(has, true, nowMs);
    return this.#isAhead(has);
  }

  isActive(key: string): boolean {
    return this.#others.contacts.get(key)?.stream === "active";
  }

  /** Whether a running exchange is already bringing these heads. If so, the peer that offers them is told when they are here. */
  declines(key: string, has: string, nowMs: number): boolean {
    return this.#exchanges.declines(key, has, nowMs);
  }

  /** The peers to name in a hint to `key`. */
  toldWith(key: string): string[] {
    return this.#exchanges.toldWith(key);
  }

  /**
   * Whether the exchange that begins now carries the statements of all replicas. Each change renews all of them, so passing
   * them on every time would cost O(n²).
   */
  relaysStatements(key: string, nowMs: number): boolean {
    const contact = this.#others.contact(key);
    if (!this.#others.ties.isComplete && nowMs < contact.relayedMs + RELAY_MS) return false;
    contact.relayedMs = nowMs;
    return true;
  }

  began(key: string, nowMs: number): void {
    this.#exchanges.began(key, nowMs);
  }

  /** The exchange with this peer is idle, so it no longer holds back others. */
  idled(key: string): void {
    this.#exchanges.idled(key);
  }

  /** An exchange has ended. `has`: the peer's heads afterwards, or undefined if the exchange did not finish. */
  ended(key: string, has: string | undefined, nowMs: number, wasDeclined = false): void {
    const contact = this.#others.contacts.get(key);
    if (contact?.stream !== "active") return;
    const hasMoved = this.#exchanges.ended(key, has, nowMs);
    this.#search.answered(key, nowMs);
    if (this.#others.isDirect(key, nowMs)) contact.closeMs = nowMs + IDLE_MS.exchange;
    if (hasMoved || has === this.#own.has) contact.setbacks = 0;
    else if (!wasDeclined) contact.setbacks++;
    if (has !== undefined) {
      contact.has = has;
      if (has === this.#own.has) contact.wasTold(has);
      contact.statementMs = this.#later(nowMs, STATEMENT_MS);
    }
    if (hasMoved) this.#others.hadNews(key);
    this.#others.judge(contact);
  }

  /**
   * The actions that are due, and when to call again if no event comes first. The caller reports the result of each `dial` by
   * `opened` or `failed`. It may put off a `close` while the stream is in use.
   */
  due(nowMs: number): { readonly now: readonly Act[]; readonly nextMs: number } {
    const before = this.#others.renewTies();
    if (before !== undefined) this.#meetNeighbours(before, nowMs);
    let nextMs = Math.min(this.#visit(nowMs), this.#searchContents(nowMs));
    for (const contact of this.#others.contacts.values()) this.#pursueClaim(contact, nowMs);
    const now: Act[] = [];
    const hints = new Map<string, Hint>();
    for (const contact of this.#others.contacts.values()) {
      const { key } = contact;
      nextMs = Math.min(nextMs, this.#checkNeighbour(contact, nowMs), contact.claim?.dueMs ?? Infinity);
      if (contact.isOpen) {
        if (contact.purpose !== PURPOSE.none) hints.set(key, this.#carryOut(contact, nowMs));
      } else if (
        contact.stream === "closed" && contact.purpose !== PURPOSE.none && this.#others.mayDial(key)
      ) {
        if (nowMs < contact.notBeforeMs) nextMs = Math.min(nextMs, contact.notBeforeMs);
        else {
          contact.stream = "dialling";
          now.push({ peer: key, act: "dial" });
        }
      }
    }
    const exchanges = this.#exchanges.due(nowMs);
    for (const { peer, act, lacks } of exchanges.now) {
      if (act === "tell") hints.set(peer, this.#hint(this.#others.contacts.get(peer)!, nowMs, lacks));
    }
    for (const [peer, hint] of hints) now.push({ peer, act: "tell", hint });
    for (const { peer, act } of exchanges.now) if (act === "exchange") now.push({ peer, act });
    for (const contact of this.#others.contacts.values()) {
      if (!contact.isOpen || this.#isKept(contact, nowMs)) continue;
      if (contact.closeMs <= nowMs) {
        if (!now.some(({ peer }) => peer === contact.key)) now.push({ peer: contact.key, act: "close" });
        contact.closeMs = nowMs + IDLE_MS.comparison;
      }
      nextMs = Math.min(nextMs, contact.closeMs);
    }
    return { now, nextMs: Math.min(nextMs, exchanges.nextMs) };
  }

  /** Compares with the holders that have become neighbours, and tells those that are followed now, or no longer. */
  #meetNeighbours(before: Ties, nowMs: number): void {
    for (const key of [...this.#others.ties.neighbours, ...this.#others.needed]) {
      if (!this.#others.mayDial(key)) continue;
      const isNew = !this.#others.contacts.has(key) || !before.neighbours.has(key) ||
        this.#others.ties.branches.has(key) && !before.branches.has(key);
      const contact = this.#others.contact(key);
      if (!isNew || contact.stream === "active" || contact.has === this.#own.has) continue;
      if (!this.#others.isDirect(key, nowMs)) {
        contact.checkMs = this.#later(nowMs, SETTLED_MS);
        continue;
      }
      contact.intend(PURPOSE.exchange);
      if (key < this.#options.self && contact.has === undefined) {
        contact.notBeforeMs = Math.max(contact.notBeforeMs, nowMs + YIELD_MS);
      }
    }
    for (const contact of this.#others.contacts.values()) {
      if (contact.isFollowed === this.#others.follows(contact.key)) continue;
      contact.intend(contact.isFollowed ? PURPOSE.compare : PURPOSE.exchange);
    }
  }

  /** Compares with the next holder in turn, and returns when the one after it is due. */
  #visit(nowMs: number): number {
    if (this.#others.ties.isComplete) return Infinity;
    const { isInDoubt } = this.#others;
    const ms = isInDoubt ? Math.max(VISIT_MS_MIN, CHECK_MS / this.#others.holders.size) : CHECK_MS;
    this.#visitedMs ??= nowMs - this.#options.random() * ms / 2;
    if (nowMs < this.#visitedMs + ms) return this.#visitedMs + ms;
    this.#visitedMs = nowMs;
    const others = [...this.#others.holders].filter((key) =>
      this.#others.mayDial(key) && !this.#others.ties.neighbours.has(key)
    );
    if (others.length > 0) {
      this.#others.contact(others[this.#visits++ % others.length]).intend(PURPOSE.compare);
    }
    return nowMs + ms;
  }

  /** Returns when the search goes on. A running exchange may bring the contents, and `due` is called when it ends. */
  #searchContents(nowMs: number): number {
    if (this.#exchanges.isBusy) return Infinity;
    // `AntiEntropySchedule` asks the active peers.
    const key = this.#search.next(
      nowMs,
      () => this.sources(),
      (key) => this.#others.mayDial(key) && !this.isActive(key),
    );
    if (key !== undefined) this.#others.contact(key).intend(PURPOSE.force);
    return this.#search.dueMs;
  }

  /** Acts on heads that the tree has not brought in time. */
  #pursueClaim(contact: Contact, nowMs: number): void {
    const { claim } = contact;
    if (claim === undefined || nowMs < claim.dueMs) return;
    if (!this.#isAhead(claim.has) || contact.stream === "active" || claim.tries > TRIES_MAX) {
      const latest = claim.isGossip ? contact.gossiped : contact.has;
      contact.claim = latest === claim.has ? undefined : this.#claimOf(latest, claim.isGossip, nowMs);
      return;
    }
    if (!this.#exchanges.isBusy) {
      const share = claim.isGossip ? PULLERS * 2 ** claim.tries / this.#others.holders.size : 1;
      if (this.#options.random() < share) {
        contact.intend(claim.tries < TRIES_MAX ? PURPOSE.pull : PURPOSE.exchange);
      }
      for (const key of claim.isGossip ? this.#others.ties.neighbours : []) {
        if (this.#others.mayDial(key)) this.#others.contact(key).intend(PURPOSE.compare);
      }
      claim.tries++;
    }
    claim.dueMs = this.#later(nowMs, (claim.isGossip ? GOSSIP_MS : CLAIM_MS) * 2 ** claim.tries);
  }

  /** Starts the comparisons that are due with a neighbour, and returns when the next is. */
  #checkNeighbour(contact: Contact, nowMs: number): number {
    if (contact.stream === "active" || !this.#others.isNeighbour(contact.key, nowMs)) return Infinity;
    if (contact.untoldMs <= nowMs) {
      // Heads that came by gossip have reached the neighbour too, which asks for itself if it lacks them.
      const isGossiped = this.#others.contacts.values().some(({ gossiped }) => gossiped === this.#own.has);
      if (!isGossiped) contact.intend(PURPOSE.compare);
      contact.untoldMs = contact.untoldSinceMs = Infinity;
    }
    if (contact.checkMs <= nowMs) {
      contact.intend(PURPOSE.compare);
      contact.checkMs = this.#later(nowMs, CHECK_MS);
    }
    contact.statementMs ??= this.#later(nowMs, STATEMENT_MS);
    if (contact.statementMs <= nowMs) {
      contact.intend(PURPOSE.force);
      contact.statementMs = this.#later(nowMs, STATEMENT_MS);
    }
    return Math.min(contact.untoldMs, contact.checkMs, contact.statementMs);
  }

  /** Does what the stream was opened for. Returns the hint that tells the peer. */
  #carryOut(contact: Contact, nowMs: number): Hint {
    const { key, purpose, isWakeDue } = contact;
    contact.isWakeDue = false;
    contact.purpose = PURPOSE.none;
    if (purpose >= PURPOSE.exchange && this.#activate(contact, nowMs) && contact.has !== undefined) {
      this.#exchanges.heard(key, contact.has, [], false, nowMs);
    }
    if (purpose === PURPOSE.force) this.#exchanges.want(key);
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.comparison);
    return {
      ...this.#hint(contact, nowMs),
      ...purpose === PURPOSE.pull && { pulls: true },
      ...isWakeDue && { wakes: true },
    };
  }

  #hint(contact: Contact, nowMs: number, lacks?: true): Hint {
    const { has, isDamaged = false } = this.#own;
    const follows = contact.isFollowed = this.#others.follows(contact.key);
    contact.wasTold(has);
    contact.checkMs = this.#later(nowMs, CHECK_MS);
    if (contact.stream !== "active") return { has, told: [], lacks: false, follows, isQuiet: true };
    return { has, told: this.toldWith(contact.key), lacks: lacks ?? isDamaged, follows };
  }

  /** Returns false if the stream was active already. */
  #activate(contact: Contact, nowMs: number): boolean {
    if (contact.stream === "active") return false;
    contact.stream = "active";
    contact.closeMs = nowMs + IDLE_MS.exchange;
    this.#exchanges.met(contact.key, this.#options.self < contact.key, nowMs);
    if (this.#own.isDamaged) this.#exchanges.want(contact.key);
    return true;
  }

  /** The peer has sent its heads on a stream. */
  #compared(contact: Contact, has: string, nowMs: number): void {
    contact.has = has;
    if (has === this.#own.has) contact.setbacks = 0;
    if (!this.#isAhead(has)) contact.claim = undefined;
    // A peer whose records were refused here stays ahead, and is not asked again for the same heads.
    else if (
      contact.stream !== "active" && (contact.setbacks < FAILURES_OF_HOLE || has !== contact.claimed)
    ) {
      contact.claim ??= this.#claimOf(contact.claimed = has, false, nowMs);
    }
  }

  #claimOf(has: string | undefined, isGossip: boolean, nowMs: number): Contact["claim"] {
    if (has === undefined || !this.#isAhead(has)) return undefined;
    return { has, isGossip, tries: 0, dueMs: this.#later(nowMs, isGossip ? GOSSIP_MS : CLAIM_MS) };
  }

  #tellLater(contact: Contact, nowMs: number): void {
    contact.untoldSinceMs = Math.min(contact.untoldSinceMs, nowMs);
    contact.untoldMs = Math.min(this.#later(nowMs, SETTLED_MS), contact.untoldSinceMs + UNTOLD_MS_MAX);
  }

  #isKept({ key, stream, isHeld }: Contact, nowMs: number): boolean {
    return isHeld || stream === "active" && this.#others.isDirect(key, nowMs) && this.#exchanges.differs(key);
  }

  /** Whether these heads may have records that this replica lacks. If they have fewer, the peer finds this replica ahead. */
  #isAhead(has: string): boolean {
    return has !== this.#own.has && recordsIn(has) >= recordsIn(this.#own.has);
  }

  get #isSearching(): boolean {
    return this.#own.lacks === true || this.#own.isDamaged === true;
  }

  #later(nowMs: number, ms: number): number {
    return nowMs + ms * (0.5 + this.#options.random());
  }
}

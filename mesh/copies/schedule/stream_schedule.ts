import { backOffMs } from "../../../os/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { AntiEntropySchedule, CHECK_MS, recordsIn, STATEMENT_MS } from "./anti_entropy_schedule.ts";
import { Contact, PURPOSE } from "./contact.ts";
import { ContentSearch } from "./content_search.ts";
import { type Overlay, type Ties, tiesOf } from "./ties.ts";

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
/** After so many failures in a row, a holder counts as a hole. */
const FAILURES_OF_HOLE = 2;
/** Of two holders that meet, the one with the higher key waits this long for the other's dial. */
const YIELD_MS = 500;
/** How long a peer's request for changes holds. Each periodic comparison renews it. */
const FOLLOW_MS = 3 * CHECK_MS;
/** The shortest interval between two visits to holders that are no neighbours. */
const VISIT_MS_MIN = 5000;
const SHORTCUTS_MAX = 4;
/** The shortest interval at which a peer gets the statements of all replicas, unless all holders are neighbours. */
const RELAY_MS = 2 * 60_000;

export interface StreamScheduleOptions {
  /** This node's key. Of two peers, the one with the lower key begins the exchanges. */
  readonly self: string;
  overlayOf(keys: readonly string[]): Overlay;
  /** From 0 to 1. */
  random(): number;
}

/** The other holders that are there and take part in the overlay. */
export interface Holders {
  readonly keys: readonly string[];
  /** Those of them with which this node may not exchange. */
  readonly denied?: readonly string[];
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

/** What a peer says of its replica, with the fields of the frame `known`. */
export interface Hint {
  readonly has: string;
  readonly told: readonly string[];
  readonly lacks: boolean;
  readonly isQuiet?: boolean;
  readonly pulls?: boolean;
  readonly follows?: boolean;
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
  readonly #contacts = new Map<string, Contact>();
  /** The keys of `Holders`, from this node's key on round the ring, so that holders do not all ask the same one first. */
  #holders: ReadonlySet<string> = new Set();
  #denied: ReadonlySet<string> = new Set();
  #needed: ReadonlySet<string> = new Set();
  readonly #shortcuts = new Map<string, true>();
  #ties: Ties = { neighbours: new Set(), branches: new Set(), detours: new Set(), isComplete: true };
  #areTiesStale = false;
  #own: Own = { has: "0" };
  #visitedMs: number | undefined;
  #visits: number;

  constructor(options: StreamScheduleOptions) {
    this.#options = options;
    this.#exchanges = new AntiEntropySchedule(options);
    this.#visits = Math.floor(options.random() * 2 ** 20);
  }

  setHolders({ keys, denied = [] }: Holders, nowMs: number): void {
    const { self } = this.#options;
    const sorted = keys.toSorted();
    const before = { holders: this.#holders, denied: this.#denied };
    this.#holders = new Set([...sorted.filter((key) => key > self), ...sorted.filter((key) => key < self)]);
    this.#denied = new Set(denied);
    this.#areTiesStale ||= !isSame(before.holders, this.#holders) || !isSame(before.denied, this.#denied);
    for (const contact of this.#contacts.values()) this.#forgetIfGone(contact);
    const come = keys.find((key) =>
      this.#mayDial(key) && (!before.holders.has(key) || before.denied.has(key))
    );
    if (come !== undefined && this.#isSearching) this.#search.begin(nowMs, come);
  }

  /** Sets the holders that are branches whatever the tree says. */
  need(keys: readonly string[]): void {
    const before = this.#needed;
    this.#needed = new Set(keys);
    this.#areTiesStale ||= !isSame(before, this.#needed);
  }

  changed(own: Own, nowMs: number): void {
    const [before, wasSearching] = [this.#own, this.#isSearching];
    this.#own = own;
    this.#exchanges.changed(own.has, own.lacks ?? false);
    if (!this.#isSearching) this.#search.end();
    else if (!wasSearching) this.#search.begin(nowMs);
    if (own.isOnDemand !== before.isOnDemand) this.#areTiesStale = true;
    if (own.has === before.has) return;
    for (const contact of this.#contacts.values()) {
      const { key, stream, has } = contact;
      if (stream === "active" || has === own.has || !this.#isNeighbour(key, nowMs)) continue;
      if (own.isLocal ? this.#isDirect(key, nowMs) : this.#isBranch(key, nowMs)) {
        contact.intend(PURPOSE.exchange);
      } else this.#tellLater(contact, nowMs);
    }
  }

  /** More contents are missing or damaged: asks the active peers at once, and then the other holders. */
  want(nowMs: number): void {
    this.#exchanges.want();
    if (this.#isSearching) this.#search.begin(nowMs, this.sources()[0]);
  }

  /** The write rights have changed, so refused records may be accepted now. */
  allowed(): void {
    this.#exchanges.allowed();
  }

  /** The holders that may be dialled, those first that are likeliest to have missing contents. */
  sources(): string[] {
    const rankOf = (key: string) => {
      const { failures = 0, isOnDemand = false, isOpen = false } = this.#contacts.get(key) ?? {};
      return failures > 0 ? 3 : isOnDemand ? 2 : isOpen ? 0 : 1;
    };
    const ranked = [...this.#holders].filter((key) => this.#mayDial(key)).sort((a, b) =>
      rankOf(a) - rankOf(b)
    );
    // A writer has the contents that it wrote, even on demand.
    const [writer] = [...this.#contacts.values()]
      .filter(({ key, gossiped, failures }) => gossiped !== undefined && failures === 0 && this.#mayDial(key))
      .sort((a, b) => b.gossipedMs - a.gossipedMs);
    return writer === undefined ? ranked : [...new Set([writer.key, ...ranked])];
  }

  /** A stream to the peer has opened, and replaces any earlier one. */
  opened(key: string, { has, told, isOnDemand = false, isHeld = false }: Greeting, nowMs: number): void {
    const contact = this.#contact(key, nowMs);
    if (isHeld || contact.stream === "active") contact.intend(PURPOSE.exchange);
    this.#exchanges.left(key, nowMs);
    Object.assign(contact, { stream: "quiet", isHeld, isOnDemand, has, failures: 0, notBeforeMs: 0 });
    contact.closeMs = nowMs + IDLE_MS.comparison;
    contact.wasTold(told);
    if (told !== this.#own.has) contact.intend(PURPOSE.compare);
    // A request for changes has to be renewed, which a hello does not do.
    if (!this.#follows(key)) contact.checkMs = this.#later(nowMs, CHECK_MS);
    if (has !== undefined) this.#compared(contact, has, nowMs);
    this.#judge(contact);
  }

  /** A dial has failed, or its stream ended before the peer's hello. `isFinal`: the peer said that it takes no streams. */
  failed(key: string, nowMs: number, isFinal = false): void {
    const contact = this.#contact(key, nowMs);
    if (contact.isOpen) return;
    contact.stream = "closed";
    contact.failures = Math.max(contact.failures + 1, isFinal ? FAILURES_OF_HOLE : 0);
    contact.notBeforeMs = this.#later(nowMs, backOffMs(REDIAL, contact.failures));
    if (!this.#isNeighbour(key, nowMs)) contact.purpose = PURPOSE.none;
    if (!contact.claim?.isGossip) contact.claim = undefined;
    this.#search.answered(key, nowMs);
    this.#judge(contact);
    this.#forgetIfGone(contact);
  }

  /** The last stream to the peer has ended. */
  closed(key: string, nowMs: number): void {
    const contact = this.#contacts.get(key);
    if (!contact?.isOpen) return;
    const wasCut = contact.stream === "active" && this.#exchanges.differs(key);
    contact.stream = "closed";
    this.#exchanges.left(key, nowMs);
    this.#search.answered(key, nowMs);
    if (wasCut && this.#isDirect(key, nowMs)) {
      contact.intend(PURPOSE.exchange);
      // The first time is no fault: the peer may have found the stream idle just as a change came.
      contact.notBeforeMs = this.#later(nowMs, backOffMs(REDIAL, contact.setbacks++));
    } else if (contact.told !== this.#own.has && this.#isNeighbour(key, nowMs)) {
      this.#tellLater(contact, nowMs);
    }
    if (wasCut && contact.has !== undefined) this.#compared(contact, contact.has, nowMs);
    this.#judge(contact);
    this.#forgetIfGone(contact);
  }

  /** The stream carries a question or contents. */
  used(key: string, nowMs: number): void {
    const contact = this.#contacts.get(key);
    // An active stream off the tree causes needless exchanges, so questions must not keep it.
    if (contact === undefined || contact.stream === "active" && !this.#isDirect(key, nowMs)) return;
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.question);
  }

  /** Takes a peer's hint. One that is not quiet makes the stream active. */
  heard(key: string, { has, told, lacks, isQuiet, pulls, follows }: Hint, nowMs: number): void {
    const contact = this.#contacts.get(key);
    if (!contact?.isOpen) return;
    if (follows !== undefined) contact.followsUntilMs = follows ? nowMs + FOLLOW_MS : -Infinity;
    if (!isQuiet) this.#activate(contact, nowMs);
    this.#compared(contact, has, nowMs);
    if (contact.stream === "active") {
      this.#exchanges.heard(key, has, told, lacks, nowMs);
      return this.#judge(contact);
    }
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.comparison);
    if (has !== this.#own.has) {
      // A busy replica lets the peer ask again, so that a large change is not sent from its writer to each holder.
      if (pulls && !this.#exchanges.isBusy) contact.intend(PURPOSE.exchange);
      else if (!this.#isAhead(has) && contact.told !== this.#own.has) contact.intend(PURPOSE.compare);
    }
    this.#judge(contact);
  }

  /** A holder has gossiped its heads. Returns whether they are ahead of this replica's. */
  gossiped(key: string, has: string, nowMs: number): boolean {
    if (!this.#mayDial(key)) return false;
    const contact = this.#contact(key, nowMs);
    [contact.gossiped, contact.gossipedMs] = [has, nowMs];
    contact.claim ??= this.#claimOf(has, true, nowMs);
    return this.#isAhead(has);
  }

  isActive(key: string): boolean {
    return this.#contacts.get(key)?.stream === "active";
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
    const contact = this.#contact(key, nowMs);
    if (!this.#ties.isComplete && nowMs < contact.relayedMs + RELAY_MS) return false;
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
    const contact = this.#contacts.get(key);
    if (contact?.stream !== "active") return;
    const hasMoved = this.#exchanges.ended(key, has, nowMs);
    this.#search.answered(key, nowMs);
    if (this.#isDirect(key, nowMs)) contact.closeMs = nowMs + IDLE_MS.exchange;
    if (hasMoved || has === this.#own.has) contact.setbacks = 0;
    else if (!wasDeclined) contact.setbacks++;
    if (has !== undefined) {
      contact.has = has;
      if (has === this.#own.has) contact.wasTold(has);
      contact.statementMs = this.#later(nowMs, STATEMENT_MS);
    }
    if (hasMoved && this.#holders.has(key) && !this.#ties.neighbours.has(key)) {
      this.#shortcuts.delete(key);
      this.#shortcuts.set(key, true);
      evictOldest(this.#shortcuts, SHORTCUTS_MAX);
    }
    this.#judge(contact);
  }

  /**
   * The actions that are due, and when to call again if no event comes first. The caller reports the result of each `dial` by
   * `opened` or `failed`. It may put off a `close` while the stream is in use.
   */
  due(nowMs: number): { readonly now: readonly Act[]; readonly nextMs: number } {
    if (this.#areTiesStale) this.#chooseTies(nowMs);
    let nextMs = Math.min(this.#visit(nowMs), this.#searchContents(nowMs));
    for (const contact of this.#contacts.values()) this.#pursueClaim(contact, nowMs);
    const now: Act[] = [];
    const hints = new Map<string, Hint>();
    for (const contact of this.#contacts.values()) {
      const { key } = contact;
      nextMs = Math.min(nextMs, this.#checkNeighbour(contact, nowMs), contact.claim?.dueMs ?? Infinity);
      if (contact.isOpen) {
        if (contact.purpose !== PURPOSE.none) hints.set(key, this.#carryOut(contact, nowMs));
      } else if (contact.stream === "closed" && contact.purpose !== PURPOSE.none && this.#mayDial(key)) {
        if (nowMs < contact.notBeforeMs) nextMs = Math.min(nextMs, contact.notBeforeMs);
        else {
          contact.stream = "dialling";
          now.push({ peer: key, act: "dial" });
        }
      }
    }
    const exchanges = this.#exchanges.due(nowMs);
    for (const { peer, act, lacks } of exchanges.now) {
      if (act === "tell") hints.set(peer, this.#hint(this.#contacts.get(peer)!, nowMs, lacks));
    }
    for (const [peer, hint] of hints) now.push({ peer, act: "tell", hint });
    for (const { peer, act } of exchanges.now) if (act === "exchange") now.push({ peer, act });
    for (const contact of this.#contacts.values()) {
      if (!contact.isOpen || this.#isKept(contact, nowMs)) continue;
      if (contact.closeMs <= nowMs) {
        if (!now.some(({ peer }) => peer === contact.key)) now.push({ peer: contact.key, act: "close" });
        contact.closeMs = nowMs + IDLE_MS.comparison;
      }
      nextMs = Math.min(nextMs, contact.closeMs);
    }
    return { now, nextMs: Math.min(nextMs, exchanges.nextMs) };
  }

  #chooseTies(nowMs: number): void {
    this.#areTiesStale = false;
    for (const contact of this.#contacts.values()) contact.wasHole = this.#isHole(contact.key);
    const before = this.#ties;
    this.#ties = tiesOf({ ...this.#options, holders: this.#holders, isHole: (key) => this.#isHole(key) });
    for (const key of [...this.#ties.neighbours, ...this.#needed]) {
      if (!this.#mayDial(key)) continue;
      const isNew = !this.#contacts.has(key) || !before.neighbours.has(key) ||
        this.#ties.branches.has(key) && !before.branches.has(key);
      const contact = this.#contact(key, nowMs);
      if (!isNew || contact.stream === "active" || contact.has === this.#own.has) continue;
      if (!this.#isDirect(key, nowMs)) {
        contact.checkMs = this.#later(nowMs, SETTLED_MS);
        continue;
      }
      contact.intend(PURPOSE.exchange);
      if (key < this.#options.self && contact.has === undefined) {
        contact.notBeforeMs = Math.max(contact.notBeforeMs, nowMs + YIELD_MS);
      }
    }
    for (const contact of this.#contacts.values()) {
      if (contact.isFollowed === this.#follows(contact.key)) continue;
      contact.intend(contact.isFollowed ? PURPOSE.compare : PURPOSE.exchange);
    }
  }

  /** Compares with the next holder in turn, and returns when the one after it is due. */
  #visit(nowMs: number): number {
    if (this.#ties.isComplete) return Infinity;
    // Next to a hole the overlay may be in parts, as when policies let only two holders of two groups exchange.
    const isInDoubt = this.#denied.size > 0 ||
      this.#ties.neighbours.values().some((key) => this.#isFailing(this.#contacts.get(key)));
    const ms = isInDoubt ? Math.max(VISIT_MS_MIN, CHECK_MS / this.#holders.size) : CHECK_MS;
    this.#visitedMs ??= nowMs - this.#options.random() * ms / 2;
    if (nowMs < this.#visitedMs + ms) return this.#visitedMs + ms;
    this.#visitedMs = nowMs;
    const others = [...this.#holders].filter((key) => this.#mayDial(key) && !this.#ties.neighbours.has(key));
    if (others.length > 0) {
      this.#contact(others[this.#visits++ % others.length], nowMs).intend(PURPOSE.compare);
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
      (key) => this.#mayDial(key) && !this.isActive(key),
    );
    if (key !== undefined) this.#contact(key, nowMs).intend(PURPOSE.force);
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
      const share = claim.isGossip ? PULLERS * 2 ** claim.tries / this.#holders.size : 1;
      if (this.#options.random() < share) {
        contact.intend(claim.tries < TRIES_MAX ? PURPOSE.pull : PURPOSE.exchange);
      }
      for (const key of claim.isGossip ? this.#ties.neighbours : []) {
        if (this.#mayDial(key)) this.#contact(key, nowMs).intend(PURPOSE.compare);
      }
      claim.tries++;
    }
    claim.dueMs = this.#later(nowMs, (claim.isGossip ? GOSSIP_MS : CLAIM_MS) * 2 ** claim.tries);
  }

  /** Starts the comparisons that are due with a neighbour, and returns when the next is. */
  #checkNeighbour(contact: Contact, nowMs: number): number {
    if (contact.stream === "active" || !this.#isNeighbour(contact.key, nowMs)) return Infinity;
    if (contact.untoldMs <= nowMs) {
      // Heads that came by gossip have reached the neighbour too, which asks for itself if it lacks them.
      const isGossiped = this.#contacts.values().some(({ gossiped }) => gossiped === this.#own.has);
      if (!isGossiped) contact.intend(PURPOSE.compare);
      contact.untoldMs = contact.untoldSinceMs = Infinity;
    }
    if (contact.checkMs <= nowMs) {
      contact.intend(PURPOSE.compare);
      contact.checkMs = this.#later(nowMs, CHECK_MS);
    }
    if (contact.statementMs <= nowMs) {
      contact.intend(PURPOSE.force);
      contact.statementMs = this.#later(nowMs, STATEMENT_MS);
    }
    return Math.min(contact.untoldMs, contact.checkMs, contact.statementMs);
  }

  /** Does what the stream was opened for. Returns the hint that tells the peer. */
  #carryOut(contact: Contact, nowMs: number): Hint {
    const { key, purpose } = contact;
    contact.purpose = PURPOSE.none;
    if (purpose >= PURPOSE.exchange && this.#activate(contact, nowMs) && contact.has !== undefined) {
      this.#exchanges.heard(key, contact.has, [], false, nowMs);
    }
    if (purpose === PURPOSE.force) this.#exchanges.want(key);
    contact.closeMs = Math.max(contact.closeMs, nowMs + IDLE_MS.comparison);
    return { ...this.#hint(contact, nowMs), ...purpose === PURPOSE.pull && { pulls: true } };
  }

  #hint(contact: Contact, nowMs: number, lacks?: true): Hint {
    const { has, isDamaged = false } = this.#own;
    const follows = contact.isFollowed = this.#follows(contact.key);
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

  /** Chooses the ties again if the holder has become a hole, or is none any more. */
  #judge({ key, wasHole }: Contact): void {
    if (this.#holders.has(key) && this.#isHole(key) !== wasHole) this.#areTiesStale = true;
  }

  #isHole(key: string): boolean {
    const contact = this.#contacts.get(key);
    // A replica on demand passes on records, but not the contents that a whole one needs.
    const lacksContents = contact?.isOnDemand === true && !this.#own.isOnDemand;
    return this.#denied.has(key) || this.#isFailing(contact) || lacksContents;
  }

  #isFailing(contact: Contact | undefined): boolean {
    return contact !== undefined && Math.max(contact.failures, contact.setbacks) >= FAILURES_OF_HOLE;
  }

  #isKept({ key, stream, isHeld }: Contact, nowMs: number): boolean {
    return isHeld || stream === "active" && this.#isDirect(key, nowMs) && this.#exchanges.differs(key);
  }

  /** Whether these heads may have records that this replica lacks. If they have fewer, the peer finds this replica ahead. */
  #isAhead(has: string): boolean {
    return has !== this.#own.has && recordsIn(has) >= recordsIn(this.#own.has);
  }

  get #isSearching(): boolean {
    return this.#own.lacks === true || this.#own.isDamaged === true;
  }

  #mayDial(key: string): boolean {
    return this.#holders.has(key) && !this.#denied.has(key);
  }

  #follows(key: string): boolean {
    return this.#ties.detours.has(key) || this.#needed.has(key);
  }

  #isBranch(key: string, nowMs: number): boolean {
    const isFollower = nowMs < (this.#contacts.get(key)?.followsUntilMs ?? -Infinity);
    return this.#mayDial(key) && (this.#ties.branches.has(key) || this.#needed.has(key) || isFollower);
  }

  /** Whether a change that was written here goes to the holder at once. */
  #isDirect(key: string, nowMs: number): boolean {
    return this.#isBranch(key, nowMs) || this.#ties.isComplete && this.#mayDial(key);
  }

  #isNeighbour(key: string, nowMs: number): boolean {
    return this.#isBranch(key, nowMs) ||
      this.#mayDial(key) && (this.#ties.neighbours.has(key) || this.#shortcuts.has(key));
  }

  #contact(key: string, nowMs: number): Contact {
    return this.#contacts.getOrInsertComputed(key, () => new Contact(key, this.#later(nowMs, STATEMENT_MS)));
  }

  /** A holder that comes back is treated as a new one. */
  #forgetIfGone({ key, stream }: Contact): void {
    if (stream === "closed" && !this.#mayDial(key)) this.#contacts.delete(key);
  }

  #later(nowMs: number, ms: number): number {
    return nowMs + ms * (0.5 + this.#options.random());
  }
}

function isSame(one: ReadonlySet<string>, other: ReadonlySet<string>): boolean {
  return one.size === other.size && one.isSubsetOf(other);
}

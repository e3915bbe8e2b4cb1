import { backOffMs } from "../../../../os/mod.ts";

/** The interval at which a peer is sent the heads even if they are unchanged, because hints and inferences may be wrong. */
export const CHECK_MS = 5 * 60_000;
/** How soon heads are compared with a peer once the promise to tell it is in doubt. */
const UNSURE_MS = 2000;
/** Equal replicas still exchange at this interval: exchanges spread every replica's signed statement of what it has. */
export const STATEMENT_MS = 20 * 3600_000;
/** The first delay before a failed exchange is retried; it doubles. */
const RETRY_MS = 1000;
/** Kept short, because no event announces that the cause is gone, as when a full disk has room again. */
const RETRY_MS_MAX = 15_000;
/** The first delay before a peer is asked again for contents that it lacked; it doubles, up to CHECK_MS. */
const WANT_MS = 5000;
/** After this many failures in a row, the other peers are told that this node no longer informs that peer. */
const FAILURES_TOLD = 2;
/** When an exchange fails, the other peers with the same records are tried at this interval. */
const INSTEAD_MS = 300;
/** The delay after an exchange that finished and changed nothing: refused records would be refused again. */
const REFUSED_MS = 60_000;
const REFUSED_MS_MAX = 3600_000;
/** An exchange is followed by a pause of its length, in which changes are batched. Both together take at most this long. */
const PERIOD_MS = 500;
/** How long other peers wait while one sends the same records: it may be slow, or never finish. */
const BRINGS_MS = 15_000;
/** The most concurrent exchanges. Idle ones do not count. */
const AT_ONCE = 4;

export interface ScheduleOptions {
  /** From 0 to 1. */
  random(): number;
}

/** An action that is due for a peer. */
export interface Due {
  readonly peer: string;
  /** `tell`: send the peer a hint. */
  readonly act: "tell" | "exchange";
  /** With `tell`: asks the peer to begin an exchange even if the heads are equal, or the last exchange changed nothing. */
  readonly lacks?: true;
}

interface Peer {
  /** This side begins the exchanges. Otherwise it sends hints, and the peer begins them. */
  readonly leads: boolean;
  /** The peer's heads, from itself or inferred from a third peer's hint. */
  has: string | undefined;
  /** That third peer, which has promised to tell this one. */
  from: string | undefined;
  /** Until then this node leaves the telling to the third peer. Infinity: until its own exchange with the third peer ends. */
  deferredUntilMs: number;
  /**
   * The deadline while `deferredUntilMs` is Infinity. A local change could otherwise stay hidden behind the third peer's higher
   * count.
   */
  promiseEndMs: number;
  /** The heads that the peer was last told. */
  told: string | undefined;
  /** An exchange is needed even with equal heads, as one side lacks contents. */
  lacks: boolean;
  /** Its exchange was declined, so it waits to hear that the records have come another way. */
  isDeclined: boolean;
  /** `lacks` when the running exchange began. */
  wasLacking: boolean;
  /** When to ask again for missing contents, and how often the peer has been asked. */
  wantMs: number;
  wants: number;
  /** Heads from a hint during the exchange. They may be newer than those in its closing frame. */
  heardMeanwhile: string | undefined;
  /** The heads of both sides when the running exchange began; undefined if none runs. */
  before: string | undefined;
  startedMs: number;
  isIdle: boolean;
  failures: number;
  notBeforeMs: number;
  /** The pair of heads that a finished exchange left unchanged, and how often in a row. */
  refused: { readonly pair: string; readonly times: number; readonly untilMs: number } | undefined;
  checkMs: number;
  statementMs: number;
}

/**
 * Decides when a replica runs anti-entropy with which of the peers that it has an active stream to. Pure: events and the time are arguments, and `due` returns the
 * actions. Heads are a string that starts with the replica's number of records.
 *
 * 1. Of two peers one leads: it begins the exchanges, and the other only sends hints. So two never begin at once.
 * 2. A hint names the peers that have its heads or will hear of them from the sender, and these do not tell each other. So
 *    one change costs O(n) messages among n peers, not O(n²).
 * 3. Convergence never depends on a hint: every pair compares heads periodically, and soon after a peer that promised to
 *    tell has left.
 */
export class AntiEntropySchedule {
  readonly #random: () => number;
  readonly #peers = new Map<string, Peer>();
  #own = "0";
  #lacks = false;

  constructor({ random }: ScheduleOptions) {
    this.#random = random;
  }

  /** Sets this replica's heads. `lacks`: contents are missing here that a peer may have. */
  changed(own: string, lacks: boolean): void {
    this.#own = own;
    if (lacks && !this.#lacks) this.want();
    this.#lacks = lacks;
  }

  /** Whether an exchange is running and not idle. */
  get isBusy(): boolean {
    return this.#peers.values().some(({ before, isIdle }) => before !== undefined && !isIdle);
  }

  /** Whether something is left to do with this peer, as far as this node knows. */
  differs(key: string): boolean {
    const peer = this.#peers.get(key);
    return peer !== undefined && (peer.has !== this.#own || peer.before !== undefined);
  }

  /** Asks for an exchange with one peer or with all, even if the heads are equal. */
  want(only?: string): void {
    for (const [key, peer] of this.#peers) {
      if (only !== undefined && key !== only) continue;
      peer.lacks = true;
      peer.wants = 0;
    }
  }

  /** The write rights have changed, so refused records may be accepted now. */
  allowed(): void {
    for (const peer of this.#peers.values()) {
      peer.refused = undefined;
      // A peer that leads is waiting out the refusal, and cannot know that it is over.
      if (!peer.leads && peer.has !== undefined && peer.has !== this.#own) peer.lacks = true;
    }
  }

  met(key: string, leads: boolean, nowMs: number): void {
    this.#peers.set(key, {
      leads,
      has: undefined,
      from: undefined,
      deferredUntilMs: 0,
      told: undefined,
      lacks: this.#lacks,
      promiseEndMs: 0,
      before: undefined,
      startedMs: 0,
      isIdle: false,
      failures: 0,
      notBeforeMs: 0,
      refused: undefined,
      wasLacking: false,
      wantMs: Infinity,
      wants: 0,
      heardMeanwhile: undefined,
      isDeclined: false,
      checkMs: this.#later(nowMs, CHECK_MS),
      statementMs: this.#later(nowMs, STATEMENT_MS),
    });
  }

  left(key: string, nowMs: number): void {
    if (!this.#peers.has(key)) return;
    const hadAll = this.#peers.get(key)?.has === this.#own;
    this.#peers.delete(key);
    this.#doubt(key, [], nowMs);
    if (!hadAll) this.#retractPromises(nowMs);
  }

  /** A peer no longer promises to tell those that `told` leaves out, so this node checks them soon. */
  #doubt(key: string, told: readonly string[], nowMs: number): void {
    const named = new Set(told);
    for (const [other, peer] of this.#peers) {
      if (peer.from !== key || named.has(other)) continue;
      peer.from = undefined;
      peer.deferredUntilMs = 0;
      peer.checkMs = Math.min(peer.checkMs, this.#later(nowMs, UNSURE_MS));
    }
  }

  /** This node promised to tell a peer and could not, so the others soon get a hint without that promise. */
  #retractPromises(nowMs: number): void {
    for (const peer of this.#peers.values()) {
      peer.checkMs = Math.min(peer.checkMs, this.#later(nowMs, UNSURE_MS));
    }
  }

  /** Takes a peer's hint: its heads, and the peers that have them or will hear of them. */
  heard(key: string, has: string, told: readonly string[], lacks: boolean, nowMs: number): void {
    const peer = this.#peers.get(key);
    if (peer === undefined) return;
    this.#doubt(key, told, nowMs);
    peer.has = has;
    peer.from = undefined;
    peer.deferredUntilMs = 0;
    peer.lacks ||= lacks && peer.leads;
    peer.heardMeanwhile = has;
    // The peer differs, so it needs this replica's heads again.
    if (has !== this.#own) peer.told = undefined;
    // Earlier failures must not delay the next change.
    else if (!peer.lacks && peer.before === undefined) peer.failures = peer.notBeforeMs = 0;
    // The promises of a peer that is not ahead say nothing about the records that are here.
    if (recordsIn(has) <= recordsIn(this.#own)) return;
    for (const other of told) {
      const found = this.#peers.get(other);
      if (found === undefined || found === peer || found.before !== undefined) continue;
      const isWaiting = found.deferredUntilMs === Infinity && recordsIn(found.has!) > recordsIn(this.#own);
      if (!isWaiting) found.promiseEndMs = nowMs + BRINGS_MS;
      found.has = has;
      found.from = key;
      found.deferredUntilMs = Infinity;
    }
  }

  /** Whether to decline a peer's exchange, because a running one is already bringing its heads. */
  declines(key: string, has: string, nowMs: number): boolean {
    const offering = this.#peers.get(key);
    if (offering === undefined || recordsIn(has) <= recordsIn(this.#own)) return false;
    return offering.isDeclined = this.#peers.values().some((peer) =>
      peer.before !== undefined && !peer.isIdle && peer.has === has && nowMs < peer.startedMs + BRINGS_MS
    );
  }

  /** The peers to name in a hint to `key`: those that have this replica's heads, or that this node can tell. */
  toldWith(key: string): string[] {
    return [...this.#peers].flatMap(([other, { has, failures }]) =>
      other !== key && (has === this.#own || failures === 0) ? [other] : []
    );
  }

  began(key: string, nowMs: number): void {
    const peer = this.#peers.get(key);
    if (peer === undefined) return;
    peer.before = `${this.#own} ${peer.has}`;
    peer.startedMs = nowMs;
    peer.wasLacking = peer.lacks;
    peer.heardMeanwhile = undefined;
    peer.isIdle = peer.lacks = peer.isDeclined = false;
  }

  /** The exchange with this peer is idle, so it no longer holds back others. */
  idled(key: string): void {
    const peer = this.#peers.get(key);
    if (peer !== undefined) peer.isIdle = true;
  }

  /**
   * An exchange has ended. `has`: the peer's heads afterwards, or undefined if the exchange did not finish. Returns whether it
   * finished with other heads than it began with.
   */
  ended(key: string, has: string | undefined, nowMs: number): boolean {
    const peer = this.#peers.get(key);
    if (peer === undefined) return false;
    const { before } = peer;
    peer.before = undefined;
    let others = 0;
    for (const other of this.#peers.values()) {
      if (other.from !== key || other.deferredUntilMs < Infinity) continue;
      // If this peer failed to deliver, the others are tried one by one: one is enough.
      other.deferredUntilMs = has === undefined ? nowMs + others++ * INSTEAD_MS : 0;
    }
    if (has === undefined) {
      peer.failures++;
      peer.lacks ||= peer.wasLacking;
      const ms = backOffMs({ firstMs: RETRY_MS, lastMs: RETRY_MS_MAX }, peer.failures);
      peer.notBeforeMs = this.#later(nowMs, ms);
      if (peer.failures === FAILURES_TOLD) this.#retractPromises(nowMs);
      return false;
    }
    if (peer.heardMeanwhile !== undefined && recordsIn(peer.heardMeanwhile) > recordsIn(has)) {
      has = peer.heardMeanwhile;
    }
    peer.has = has;
    peer.from = undefined;
    peer.deferredUntilMs = 0;
    // Each side sent its heads on closing, but this replica may have changed since.
    peer.told = has === this.#own ? this.#own : undefined;
    const waitMs = backOffMs({ firstMs: WANT_MS, lastMs: CHECK_MS }, peer.wants + 1);
    peer.wantMs = this.#lacks ? this.#later(nowMs, waitMs) : Infinity;
    peer.statementMs = this.#later(nowMs, STATEMENT_MS);
    const pair = `${this.#own} ${has}`;
    if (has !== this.#own && pair === before) {
      const times = peer.refused?.pair === pair ? peer.refused.times + 1 : 0;
      // The first time may be a race with a concurrent change, so it is retried soon.
      const ms = times === 0 ? RETRY_MS : backOffMs({ firstMs: REFUSED_MS, lastMs: REFUSED_MS_MAX }, times);
      peer.refused = { pair, times, untilMs: this.#later(nowMs, ms) };
    } else peer.refused = undefined;
    peer.failures = 0;
    // A long exchange has batched the changes itself.
    peer.notBeforeMs = nowMs +
      Math.min(nowMs - peer.startedMs, Math.max(0, peer.startedMs + PERIOD_MS - nowMs));
    return pair !== before;
  }

  /** The actions that are due, and when to call again if no event comes first. */
  due(nowMs: number): { readonly now: readonly Due[]; readonly nextMs: number } {
    const now: Due[] = [];
    let nextMs = Infinity;
    let running = 0;
    /** The heads of the running exchanges. Another peer with the same heads would send the records twice. */
    const moving = new Set<string>();
    for (const { before, isIdle, has, startedMs } of this.#peers.values()) {
      if (before === undefined || isIdle) continue;
      running++;
      if (has === undefined || nowMs >= startedMs + BRINGS_MS) continue;
      moving.add(has);
      nextMs = Math.min(nextMs, startedMs + BRINGS_MS);
    }
    for (const [key, peer] of this.#peers) {
      if (peer.before !== undefined) continue;
      if (peer.wantMs <= nowMs) {
        peer.lacks ||= this.#lacks;
        peer.wantMs = Infinity;
        peer.wants++;
      }
      nextMs = Math.min(nextMs, peer.wantMs);
      const dueMs = this.#exchangeMs(peer);
      if (dueMs <= nowMs) {
        // `due` is called again when a running exchange ends.
        if (running >= AT_ONCE || this.#isMoving(peer, moving)) continue;
        now.push({ peer: key, act: "exchange" });
        running++;
        if (peer.has !== undefined) moving.add(peer.has);
        continue;
      }
      const tellMs = Math.min(this.#tellMs(peer), peer.checkMs);
      if (tellMs <= nowMs) {
        now.push({ peer: key, act: "tell", ...peer.lacks && { lacks: true } });
        peer.told = this.#own;
        peer.isDeclined &&= peer.has !== this.#own;
        peer.lacks &&= peer.leads;
        peer.checkMs = this.#later(nowMs, CHECK_MS);
        nextMs = Math.min(nextMs, dueMs, peer.checkMs);
      } else nextMs = Math.min(nextMs, dueMs, tellMs);
    }
    return { now, nextMs };
  }

  /** Whether another exchange is already bringing this peer's newer records. */
  #isMoving({ has, lacks }: Peer, moving: ReadonlySet<string>): boolean {
    return !lacks && has !== undefined && recordsIn(has) > recordsIn(this.#own) && moving.has(has);
  }

  /** When to begin an exchange with a peer. */
  #exchangeMs(peer: Peer): number {
    const { leads, has, lacks, notBeforeMs, refused, statementMs } = peer;
    if (!leads) return Infinity;
    if (lacks) return notBeforeMs;
    if (has === undefined || has === this.#own) return Math.max(notBeforeMs, statementMs);
    const isRefused = refused?.pair === `${this.#own} ${has}`;
    return Math.max(notBeforeMs, this.#waitsUntil(peer), isRefused ? refused.untilMs : 0);
  }

  /** When to send a peer a hint. */
  #tellMs(peer: Peer): number {
    const { leads, has, lacks, told } = peer;
    // With equal heads there is no exchange, so a hint has to say that they are equal.
    if (leads) return has === this.#own && told === undefined ? 0 : Infinity;
    if (lacks || peer.isDeclined && has === this.#own) return 0;
    return told === this.#own || has === this.#own ? Infinity : this.#waitsUntil(peer);
  }

  /** How long to rely on a third peer's promise. It covers only the records of that time, not later ones of this replica. */
  #waitsUntil({ has, deferredUntilMs, promiseEndMs }: Peer): number {
    if (has !== undefined && recordsIn(has) < recordsIn(this.#own)) return 0;
    return deferredUntilMs === Infinity ? promiseEndMs : deferredUntilMs;
  }

  #later(nowMs: number, ms: number): number {
    return nowMs + ms * (0.5 + this.#random());
  }
}

/** The number of records behind these heads. */
export function recordsIn(has: string): number {
  return parseInt(has);
}

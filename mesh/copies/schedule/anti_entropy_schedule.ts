import { backOffMs } from "../../../os/mod.ts";

/** How often a peer is told what is here although nothing is new, as hints and guesses may be wrong. */
const CHECK_MS = 5 * 60_000;
/** Until a guess is checked whose source is gone. */
const UNSURE_MS = 2000;
/** After so long two copies exchange although they have the same: what each has is to be known everywhere, and is told in exchanges. */
const STATEMENT_MS = 20 * 3600_000;
/** Until an exchange that failed is tried again: doubled each time. */
const AGAIN_MS = 1000;
/** Nothing tells when the cause is gone, as when a full disk has room again. */
const AGAIN_MS_MAX = 15_000;
/** Until a peer is asked again for contents that it had not got: doubled each time, up to CHECK_MS. */
const WANT_MS = 5000;
/** After so many in a row the others hear that a peer does not hear from here. */
const FAILURES_TOLD = 2;
/** Meanwhile others are asked, one after the other. */
const INSTEAD_MS = 300;
/** The same where both went on to the end, and are still not one: what one refuses of the other is refused the next time, too. */
const REFUSED_MS = 60_000;
const REFUSED_MS_MAX = 3600_000;
/** Between two exchanges with one peer as long as both change, at most: what comes meanwhile goes together. */
const PAUSE_MS_MAX = 500;
/** For so long others wait where a peer brings what they have as well: it may be slow, or never come to an end. */
const BRINGS_MS = 15_000;
/** Exchanges that go on at a time. Those that stand still do not count. */
const AT_ONCE = 4;

export interface ScheduleOptions {
  /** From 0 to 1. */
  random(): number;
}

/** What is to be done now. */
export interface Due {
  readonly peer: string;
  /** `tell`: the peer is to hear what is here. */
  readonly act: "tell" | "exchange";
  /** With `tell`: the peer is to begin an exchange even if both have the same records, or the last one led to nothing. */
  readonly lacks?: true;
}

interface Peer {
  /** This side begins exchanges with it; otherwise it is told what is here, and begins. So the two never do at once. */
  readonly leads: boolean;
  /** What it has: as it said, or by what another one said. */
  has: string | undefined;
  /** Who said so, where that was not the peer. */
  from: string | undefined;
  /** Until then the same one may tell it here, too. */
  toComeMs: number;
  /** Until then at most, while the end of that is not known. What is new here may be hidden by the other's larger number of records. */
  promiseEndMs: number;
  /** What it was told last of this side. */
  told: string | undefined;
  /** Something is missing here, or there, that the other side may have. */
  lacks: boolean;
  /** The exchange that goes on was to bring it. */
  wasLacking: boolean;
  /** When to ask again for contents that are still missing here, and how often that was done. */
  wantMs: number;
  wants: number;
  /** What it said to have while the exchange went on, which may be newer than what it says at the end. */
  heardMeanwhile: string | undefined;
  /** What both had before the exchange that goes on. */
  before: string | undefined;
  startedMs: number;
  isStill: boolean;
  failures: number;
  notBeforeMs: number;
  /** What both had when an exchange came to its end and left them so, and how often that was. */
  refused: { readonly pair: string; readonly times: number; readonly untilMs: number } | undefined;
  checkMs: number;
  statementMs: number;
}

/**
 * When a copy exchanges with which of its peers. Pure: what happens and when is told to it, and it says what is due. What a copy has is a text that begins with the number of its records.
 *
 * 1. Of two peers one begins exchanges, the other tells what it has. Nobody has to be asked, and two never begin at once.
 * 2. Whoever has news names in each hint who else has it or hears of it from him: these do not tell each other. So one change costs messages as there are peers, not as pairs of them.
 * 3. Nothing depends on a hint: every pair compares what it has from time to time, and soon after whoever promised to tell is gone.
 */
export class AntiEntropySchedule {
  readonly #random: () => number;
  readonly #peers = new Map<string, Peer>();
  #own = "0";
  #lacks = false;

  constructor({ random }: ScheduleOptions) {
    this.#random = random;
  }

  /** What this copy has from now on. `lacks`: contents are missing that a peer may have. */
  changed(own: string, lacks: boolean): void {
    this.#own = own;
    if (lacks && !this.#lacks) this.want();
    this.#lacks = lacks;
  }

  /** Something is wanted of whichever peer has it. */
  want(): void {
    for (const peer of this.#peers.values()) {
      peer.lacks = true;
      peer.wants = 0;
    }
  }

  /** Others may write from now on: what was refused may be taken. */
  allowed(): void {
    for (const peer of this.#peers.values()) {
      peer.refused = undefined;
      // A peer that leads is waiting out the refusal, and cannot know that it is over.
      if (!peer.leads && peer.has !== undefined && peer.has !== this.#own) peer.lacks = true;
    }
  }

  met(key: string, leads: boolean, nowMs: number): void {
    this.#peers.set(key, {
      ...{ leads, has: undefined, from: undefined, toComeMs: 0, told: undefined, lacks: this.#lacks },
      ...{ promiseEndMs: 0, before: undefined, startedMs: 0, isStill: false },
      ...{ failures: 0, notBeforeMs: 0, refused: undefined },
      ...{ wasLacking: false, wantMs: Infinity, wants: 0, heardMeanwhile: undefined },
      checkMs: this.#later(nowMs, CHECK_MS),
      statementMs: this.#later(nowMs, STATEMENT_MS),
    });
  }

  left(key: string, nowMs: number): void {
    const hadAll = this.#peers.get(key)?.has === this.#own;
    this.#peers.delete(key);
    this.#doubt(key, [], nowMs);
    if (!hadAll) this.#takeBack(nowMs);
  }

  /** Whoever was to tell others does not say so any more: it may not have come to them. */
  #doubt(key: string, told: readonly string[], nowMs: number): void {
    const named = new Set(told);
    for (const [other, peer] of this.#peers) {
      if (peer.from !== key || named.has(other)) continue;
      peer.from = undefined;
      peer.toComeMs = 0;
      peer.checkMs = Math.min(peer.checkMs, this.#later(nowMs, UNSURE_MS));
    }
  }

  /** The others heard that somebody hears of all from here, which did not come true: they are told anew. */
  #takeBack(nowMs: number): void {
    for (const peer of this.#peers.values()) {
      peer.checkMs = Math.min(peer.checkMs, this.#later(nowMs, UNSURE_MS));
    }
  }

  /** A peer said what it has, and who else has that or hears of it. */
  heard(key: string, has: string, told: readonly string[], lacks: boolean, nowMs: number): void {
    const peer = this.#peers.get(key);
    if (peer === undefined) return;
    this.#doubt(key, told, nowMs);
    peer.has = has;
    peer.from = undefined;
    peer.toComeMs = 0;
    peer.lacks ||= lacks && peer.leads;
    peer.heardMeanwhile = has;
    // It may have asked.
    if (has !== this.#own) peer.told = undefined;
    // Whoever is behind knows little of others.
    if (recordsIn(has) <= recordsIn(this.#own)) return;
    for (const other of told) {
      const found = this.#peers.get(other);
      if (found === undefined || found === peer || found.before !== undefined) continue;
      const isWaiting = found.toComeMs === Infinity && recordsIn(found.has!) > recordsIn(this.#own);
      if (!isWaiting) found.promiseEndMs = nowMs + BRINGS_MS;
      found.has = has;
      found.from = key;
      found.toComeMs = Infinity;
    }
  }

  /** Whether a peer that has this, which is more than what is here, exchanges with this copy already. */
  brings(has: string, nowMs: number): boolean {
    if (recordsIn(has) <= recordsIn(this.#own)) return false;
    return [...this.#peers.values()].some((peer) =>
      peer.before !== undefined && !peer.isStill && peer.has === has && nowMs < peer.startedMs + BRINGS_MS
    );
  }

  /** Who else has what this copy has now, or is about to hear of it from here. */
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
    peer.isStill = peer.lacks = false;
  }

  /** Nothing has moved for a while in the exchange with it: others have their turn. */
  stoodStill(key: string): void {
    const peer = this.#peers.get(key);
    if (peer !== undefined) peer.isStill = true;
  }

  /** An exchange has ended. `has`: what the peer has now, as it says; undefined where it did not come to an end. */
  ended(key: string, has: string | undefined, nowMs: number): void {
    const peer = this.#peers.get(key);
    if (peer === undefined) return;
    const { before } = peer;
    peer.before = undefined;
    let others = 0;
    for (const other of this.#peers.values()) {
      if (other.from !== key || other.toComeMs < Infinity) continue;
      // Where it did not come from here, one of the others is enough.
      other.toComeMs = has === undefined ? nowMs + others++ * INSTEAD_MS : 0;
    }
    if (has === undefined) {
      peer.failures++;
      peer.lacks ||= peer.wasLacking;
      const ms = backOffMs({ firstMs: AGAIN_MS, lastMs: AGAIN_MS_MAX }, peer.failures);
      peer.notBeforeMs = this.#later(nowMs, ms);
      if (peer.failures === FAILURES_TOLD) this.#takeBack(nowMs);
      return;
    }
    if (peer.heardMeanwhile !== undefined && recordsIn(peer.heardMeanwhile) > recordsIn(has)) {
      has = peer.heardMeanwhile;
    }
    peer.has = has;
    peer.from = undefined;
    peer.toComeMs = 0;
    // Each side says at the end what it has, but this copy may have changed since it did.
    peer.told = has === this.#own ? this.#own : undefined;
    const waitMs = backOffMs({ firstMs: WANT_MS, lastMs: CHECK_MS }, peer.wants + 1);
    peer.wantMs = this.#lacks ? this.#later(nowMs, waitMs) : Infinity;
    peer.statementMs = this.#later(nowMs, STATEMENT_MS);
    const pair = `${this.#own} ${has}`;
    if (has !== this.#own && pair === before) {
      const times = peer.refused?.pair === pair ? peer.refused.times + 1 : 0;
      // The first time something may have come in between that made it look so.
      const ms = times === 0 ? AGAIN_MS : backOffMs({ firstMs: REFUSED_MS, lastMs: REFUSED_MS_MAX }, times);
      peer.refused = { pair, times, untilMs: this.#later(nowMs, ms) };
    } else peer.refused = undefined;
    peer.failures = 0;
    peer.notBeforeMs = nowMs + Math.min(nowMs - peer.startedMs, PAUSE_MS_MAX);
  }

  /** What to do now, and when to ask again if nothing happens until then. */
  due(nowMs: number): { readonly now: readonly Due[]; readonly nextMs: number } {
    const now: Due[] = [];
    let nextMs = Infinity;
    let running = 0;
    /** What is on its way here, or there: others that have the same would bring it twice. */
    const moving = new Set<string>();
    for (const { before, isStill, has, startedMs } of this.#peers.values()) {
      if (before === undefined || isStill) continue;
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
        // When another one ends it is asked again.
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
        peer.lacks &&= peer.leads;
        peer.checkMs = this.#later(nowMs, CHECK_MS);
        nextMs = Math.min(nextMs, dueMs, peer.checkMs);
      } else nextMs = Math.min(nextMs, dueMs, tellMs);
    }
    return { now, nextMs };
  }

  /** Whether another peer that has more brings the same. */
  #isMoving({ has, lacks }: Peer, moving: ReadonlySet<string>): boolean {
    return !lacks && has !== undefined && recordsIn(has) > recordsIn(this.#own) && moving.has(has);
  }

  /** When to exchange with a peer, by what is known now. */
  #exchangeMs(peer: Peer): number {
    const { leads, has, lacks, notBeforeMs, refused, statementMs } = peer;
    if (!leads) return Infinity;
    if (lacks) return notBeforeMs;
    if (has === undefined || has === this.#own) return Math.max(notBeforeMs, statementMs);
    const isRefused = refused?.pair === `${this.#own} ${has}`;
    return Math.max(notBeforeMs, this.#waitsUntil(peer), isRefused ? refused.untilMs : 0);
  }

  /** When a peer has to hear of something without an exchange. */
  #tellMs(peer: Peer): number {
    const { leads, has, lacks, told } = peer;
    // Where both have the same no exchange says so.
    if (leads) return has === this.#own && told === undefined ? 0 : Infinity;
    if (lacks) return 0;
    return told === this.#own || has === this.#own ? Infinity : this.#waitsUntil(peer);
  }

  /** Whoever promised to tell a peer promised what was known then: what has come since is for this copy to tell. */
  #waitsUntil({ has, toComeMs, promiseEndMs }: Peer): number {
    if (has !== undefined && recordsIn(has) < recordsIn(this.#own)) return 0;
    return toComeMs === Infinity ? promiseEndMs : toComeMs;
  }

  #later(nowMs: number, ms: number): number {
    return nowMs + ms * (0.5 + this.#random());
  }
}

/** How many records a copy has that says to have this. */
export function recordsIn(has: string): number {
  return parseInt(has);
}

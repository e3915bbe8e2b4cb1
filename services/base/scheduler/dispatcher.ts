import { setImmediate } from "node:timers";
import type { Account, Accounts, Gate, GateClient, GateQueue, Job } from "../../../9p/mod.ts";
import { nap } from "../../../lib/async/nap.ts";
import { PRIORITIES, type Priority } from "../../../lib/async/precedence.ts";
import type { Lane, Payment } from "./lane.ts";
import { ACTIVE_MS, Pace, WINDOW_MS } from "./pace.ts";
import { type Scheduler, type SchedulerName, SCHEDULERS } from "./schedulers.ts";
import { SessionQueue } from "./session_queue.ts";
import { Share, type Terms } from "./share.ts";

export interface Clock {
  now(): number;
  /** Returns a function that cancels the timer. */
  after(ms: number, act: () => void): () => void;
  /** Calls back when the node has looked at its sockets. */
  rest(act: () => void): void;
  /** Calls back as soon as the running code has returned. */
  soon(act: () => void): void;
}

export interface SchedulerStatus {
  readonly scheduler: SchedulerName;
  /** Requests that have not started; those of them that wait for a limit; and the size of all. */
  readonly waiting: number;
  readonly throttled: number;
  readonly waitingBytes: number;
}

/** A longer delay would overflow `setTimeout`. */
const TIMER_MS_MAX = 3_600_000;

const REAL_CLOCK: Clock = {
  now: () => performance.now(),
  after(ms, act) {
    const timer = setTimeout(act, Math.min(Math.ceil(ms), TIMER_MS_MAX));
    return () => clearTimeout(timer);
  },
  // The nap begins when the replies of the slice have been sent. Otherwise it would be over before the runtime sleeps.
  rest: (act) => void setImmediate(() => nap().then(act)),
  soon: (act) => queueMicrotask(act),
};

/**
 * The gate of a node. A request starts on arrival unless something is in its way. Otherwise it is held in its lane,
 * and the lane waits first for its user's limits, then for the scheduler and the pace.
 *
 * 1. A held request starts exactly once, unless it is cancelled, whichever scheduler or terms come meanwhile.
 * 2. A lane with jobs is in exactly one place: `throttled` of its share, the scheduler, or waiting for its client.
 * 3. While the scheduler has a lane, a call of `#pump` is due.
 */
export class Dispatcher implements Gate {
  lone: Account | undefined;
  /** Held requests, and their size. */
  held = 0;
  heldBytes = 0;
  readonly schedulers = Object.keys(SCHEDULERS) as SchedulerName[];
  #name: SchedulerName = "priority";
  #scheduler: Scheduler<Lane> = new SCHEDULERS[this.#name]();
  /** The lanes that the scheduler has, by the class in which it serves them. */
  readonly #ready = { high: new Set<Lane>(), normal: new Set<Lane>(), low: new Set<Lane>() };
  readonly #shares = new Map<Account, Share>();
  readonly #pace = new Pace();
  /** The user of the last request, and since when no other user has sent one. */
  #last: Share | undefined;
  #aloneSinceMs = -Infinity;
  #isPumpDue = false;
  #isResting = false;
  #stopWindowTimer: (() => void) | undefined;
  #room: PromiseWithResolvers<void> | undefined;

  /** `isExempt`: whether a request of a limited user passes all the same. */
  constructor(
    readonly accounts: Accounts,
    readonly isExempt: (job: Job) => boolean,
    readonly clock: Clock = REAL_CLOCK,
  ) {}

  queue(client: GateClient): GateQueue {
    return new SessionQueue(this, client);
  }

  shareOf(account: Account): Share {
    let share = this.#shares.get(account);
    if (share === undefined) this.#shares.set(account, share = new Share(account));
    return share;
  }

  /** The class in which the scheduler serves a user. */
  classOf({ priority }: Share): Priority {
    return this.#scheduler.classOf(priority);
  }

  /** Replaces the terms of all users. They also hold for requests that wait. */
  setTerms(terms: ReadonlyMap<string, Terms>): void {
    for (const name of terms.keys()) this.shareOf(this.accounts.open(name));
    for (const share of this.#shares.values()) share.set(terms.get(share.account.name) ?? {});
    this.lone = undefined;
    this.use(this.#name);
    for (const share of this.#shares.values()) this.#release(share);
  }

  /** Replaces the scheduler. The new one takes over the lanes that wait. */
  use(name: SchedulerName): void {
    const lanes = PRIORITIES.flatMap((served) => [...this.#ready[served]]);
    for (const served of PRIORITIES) this.#ready[served].clear();
    this.#name = name;
    this.#scheduler = new SCHEDULERS[name]();
    for (const lane of lanes) this.#makeReady(lane);
  }

  status(): SchedulerStatus {
    const count = (lanes: Iterable<Lane>) => [...lanes].reduce((sum, { jobs }) => sum + jobs.length, 0);
    return {
      scheduler: this.#name,
      waiting: this.held,
      throttled: count([...this.#shares.values()].flatMap(({ throttled }) => [...throttled])),
      waitingBytes: this.heldBytes,
    };
  }

  /** Starts a request that has just arrived, if nothing is in its way. */
  startsAtOnce(lane: Lane, job: Job): boolean {
    const { share } = lane;
    const nowMs = this.clock.now();
    const served = this.classOf(share);
    if (share !== this.#last) {
      if (this.#last) this.#aloneSinceMs = nowMs;
      this.#last = share;
      this.lone = undefined;
    }
    this.#pace.arrived(served, nowMs);
    if (lane.state !== "idle" || share.throttled.size > 0) return false;
    for (const ahead of PRIORITIES) {
      if (this.#ready[ahead].size > 0) return false;
      if (ahead === served) break;
    }
    if (!this.#pace.mayStart(served, nowMs) || dueMs(share, job, nowMs) > nowMs) return false;
    this.#start(job, share, pay(share, job, nowMs), nowMs);
    if (nowMs - this.#aloneSinceMs > ACTIVE_MS && this.held === 0 && !share.isLimited) {
      this.lone = share.account;
    }
    return true;
  }

  /** Lets the first job of an idle lane wait for its user's limits and its turn. */
  advance(lane: Lane): void {
    if (lane.state !== "idle" || lane.jobs.length === 0) return;
    if (!lane.share.isLimited) return this.#makeReady(lane);
    lane.state = "throttled";
    lane.sinceMs = this.clock.now();
    lane.share.throttled.add(lane);
    this.#release(lane.share);
  }

  /** The lane's first job was cancelled. */
  withdraw(lane: Lane): void {
    const { share, state, paid } = lane;
    if (state === "blocked") return;
    if (state === "ready") {
      this.#ready[this.classOf(share)].delete(lane);
      this.#scheduler.remove(lane);
      this.#pumpSoon();
    }
    share.throttled.delete(lane);
    lane.state = "idle";
    lane.paid = undefined;
    paid?.rate.take(-paid.bytes, this.clock.now());
    this.#release(share);
    this.advance(lane);
  }

  /** Resolves when any held request has left. */
  nextRoom(): Promise<void> {
    return (this.#room ??= Promise.withResolvers()).promise;
  }

  madeRoom(): void {
    this.#room?.resolve();
    this.#room = undefined;
  }

  /** Passes a user's throttled lanes to the scheduler, as far as the limits allow. */
  #release(share: Share): void {
    share.stopTimer?.();
    share.stopTimer = undefined;
    const nowMs = this.clock.now();
    let nextMs = Infinity;
    let isBandwidthShort = false;
    for (const lane of share.throttled) {
      const [job] = lane.jobs;
      // A request without data may overtake one that waits for bandwidth. Others may not, or a large write would starve.
      if (isBandwidthShort && job.bytes > 0) continue;
      const atMs = dueMs(share, job, lane.sinceMs);
      if (atMs <= nowMs) {
        share.throttled.delete(lane);
        lane.paid = pay(share, job, lane.sinceMs);
        this.#makeReady(lane);
        continue;
      }
      const nextRequestMs = share.requests?.dueMs(1, nowMs) ?? nowMs;
      nextMs = Math.min(nextMs, nextRequestMs > nowMs ? nextRequestMs : atMs);
      if (nextRequestMs > nowMs) break;
      isBandwidthShort = true;
    }
    share.throttledMs += nowMs - (share.throttledSinceMs ?? nowMs);
    share.throttledSinceMs = nextMs === Infinity ? undefined : nowMs;
    if (nextMs < Infinity) share.stopTimer = this.clock.after(nextMs - nowMs, () => this.#release(share));
  }

  #makeReady(lane: Lane): void {
    lane.state = "ready";
    this.#ready[this.classOf(lane.share)].add(lane);
    this.#scheduler.add(lane);
    this.#pumpSoon();
  }

  /** Never at once: the caller may be in the middle of another session's request. */
  #pumpSoon(): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    this.clock.soon(() => this.#pump());
  }

  /** Starts held requests for as long as the pace allows. */
  #pump(): void {
    const { clock } = this;
    const pace = this.#pace;
    this.#isPumpDue = true;
    let nowMs = clock.now();
    const mayStart = (served: Priority) => pace.mayStart(served, nowMs);
    for (let lane; (lane = this.#scheduler.next(mayStart)); nowMs = clock.now()) {
      this.#startFirst(lane, nowMs);
    }
    this.#isPumpDue = false;

    const waiting = PRIORITIES.filter((served) => this.#ready[served].size > 0);
    if (waiting.length === 0) {
      this.#stopWindowTimer?.();
      this.#stopWindowTimer = undefined;
    } else if (!waiting.some((served) => pace.needsRest(served, nowMs))) {
      this.#stopWindowTimer ??= clock.after(WINDOW_MS / 4, () => {
        this.#stopWindowTimer = undefined;
        this.#pump();
      });
    } else if (!this.#isResting) {
      this.#isResting = true;
      clock.rest(() => {
        this.#isResting = false;
        pace.rested();
        this.#pump();
      });
    }
  }

  #startFirst(lane: Lane, nowMs: number): void {
    const { share, queue, paid } = lane;
    this.#ready[this.classOf(share)].delete(lane);
    lane.state = "idle";
    lane.paid = undefined;
    queue.startFirst(lane, (job) => this.#start(job, share, paid, nowMs));
    const startedMs = this.clock.now();
    const behind = queue.client.deliver(lane.jobs.length === 0);
    // Sending large replies takes longer than making them.
    this.#pace.worked(this.classOf(share), startedMs, this.clock.now());
    if (behind === undefined) return this.advance(lane);
    lane.state = "blocked";
    behind.then(() => {
      lane.state = "idle";
      this.advance(lane);
    });
  }

  #start(job: Job, share: Share, paid: Payment | undefined, sinceMs: number): void {
    const served = this.classOf(share);
    const flights = this.#pace.flights(served);
    const flight = { sinceMs };
    let state: "starting" | "flying" | "ended" = "starting";
    job.start((bytes) => {
      if (paid && bytes !== paid.bytes) {
        paid.rate.take(bytes - paid.bytes, this.clock.now());
        if (share.throttled.size > 0) this.#release(share);
      }
      if (state === "flying" && flights.delete(flight) && this.#ready[served].size > 0) this.#pumpSoon();
      state = "ended";
    });
    if (state === "starting") {
      state = "flying";
      flights.add(flight);
    }
    this.#pace.worked(served, sinceMs, this.clock.now());
  }
}

/** When the user's limits allow a request that has waited since `sinceMs`. */
function dueMs(share: Share, job: Job, sinceMs: number): number {
  return Math.max(
    share.requests?.dueMs(1, sinceMs) ?? -Infinity,
    job.bytes > 0 && share.bandwidth ? share.bandwidth.dueMs(advanceOf(share, job), sinceMs) : -Infinity,
  );
}

function pay(share: Share, job: Job, sinceMs: number): Payment | undefined {
  share.requests?.take(1, sinceMs);
  if (job.bytes === 0 || share.bandwidth === undefined) return undefined;
  const payment = { rate: share.bandwidth, bytes: advanceOf(share, job) };
  payment.rate.take(payment.bytes, sinceMs);
  return payment;
}

/** The length of a read is known only afterwards, so it pays an estimate, and the difference when it ends. */
function advanceOf({ account }: Share, { name, bytes }: Job): number {
  return name === "Twrite" ? bytes : Math.min(bytes, account.readBytesMax);
}

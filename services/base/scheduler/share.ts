import type { Account } from "../../../9p/mod.ts";
import type { Priority } from "../../../lib/async/precedence.ts";
import type { Lane } from "./lane.ts";
import { Rate } from "../../../lib/time/rate.ts";

/** A user's class and limits. Leave out a limit that the user does not have. */
export interface Terms {
  readonly priority?: Priority;
  /** A second. */
  readonly requests?: number;
  /** Bytes a second, read and written together. */
  readonly bandwidth?: number;
  /** Milliseconds of translator time a minute. */
  readonly compute?: number;
}

/** Totals since the node started. */
export interface Used {
  readonly requests: number;
  readonly bytes: number;
  readonly computeMs: number;
  /** How long a limit has held requests back. */
  readonly throttledMs: number;
}

/** A read brings at most this part of a second's bytes. */
const READ_PART = 1 / 4;

/** One user at the dispatcher: the terms, and how much of the limits is left. */
export class Share {
  priority: Priority = "normal";
  requests: Rate | undefined;
  bandwidth: Rate | undefined;
  #compute: Rate | undefined;
  #computeMs = 0;
  /** The lanes whose first request waits for a limit, in the order in which they came. */
  readonly throttled = new Set<Lane>();
  throttledMs = 0;
  throttledSinceMs: number | undefined;
  /** Cancels the timer for the first of them. */
  stopTimer: (() => void) | undefined;
  /** The size of the held requests. */
  heldBytes = 0;

  constructor(readonly account: Account) {}

  get isLimited(): boolean {
    return this.requests !== undefined || this.bandwidth !== undefined;
  }

  /** A limit that changes starts without debt. */
  set({ priority = "normal", requests, bandwidth, compute }: Terms): void {
    const renewed = (rate: Rate | undefined, amount: number | undefined, periodMs: number) =>
      amount === undefined ? undefined : amount === rate?.amount ? rate : new Rate(amount, periodMs);
    this.priority = priority;
    this.requests = renewed(this.requests, requests, 1000);
    this.bandwidth = renewed(this.bandwidth, bandwidth, 1000);
    this.#compute = renewed(this.#compute, compute, 60_000);
    this.account.readBytesMax = Math.ceil((bandwidth ?? Infinity) * READ_PART);
  }

  /** Why the user may not start a translator now; undefined if the user may. */
  computeRefusal(nowMs: number): string | undefined {
    const waitMs = (this.#compute?.dueMs(0, nowMs) ?? nowMs) - nowMs;
    if (waitMs <= 0) return undefined;
    const limit = `/quota/users/${this.account.name}/compute allows ${this.#compute!.amount} ms a minute`;
    return `${limit}, which are used up: try again in ${Math.ceil(waitMs / 1000)} s, or raise the limit`;
  }

  /** A run has ended that took `ms`. */
  computed(ms: number, nowMs: number): void {
    this.#computeMs += ms;
    this.#compute?.take(ms, nowMs - ms);
  }

  used(nowMs: number): Used {
    const { requests, bytes } = this.account;
    const throttledMs = Math.round(this.throttledMs + nowMs - (this.throttledSinceMs ?? nowMs));
    return { requests, bytes, computeMs: Math.ceil(this.#computeMs), throttledMs };
  }
}

import { Accounts, type GateQueue, type Job } from "../../../../9p/mod.ts";
import { type Clock, Dispatcher } from "../dispatcher.ts";

export interface Sent extends Job {
  readonly sentMs: number;
  startedMs?: number;
  endedMs?: number;
}

export interface Sending {
  readonly name?: string;
  readonly fids?: readonly number[];
  readonly bytes?: number;
  /** The bytes that it reads in the end; by default as many as it may. */
  readonly moves?: number;
  /** How long it keeps the node busy. */
  readonly costMs?: number;
  /** When it ends, if not at once. */
  readonly endMs?: () => number;
  readonly onEnd?: () => void;
}

const REST_MS = 0.2;

/** A dispatcher on a simulated event loop. */
export class Simulation implements Clock {
  readonly accounts = new Accounts();
  readonly dispatcher: Dispatcher = new Dispatcher(this.accounts, () => false, this);
  /** In the order in which they started. */
  readonly started: Sent[] = [];
  #nowMs = 0;
  readonly #timers: { readonly atMs: number; readonly act: () => void }[] = [];
  readonly #soon: (() => void)[] = [];

  get timers(): number {
    return this.#timers.length;
  }

  now(): number {
    return this.#nowMs;
  }

  after(ms: number, act: () => void): () => void {
    // A timer takes time, also one that is due by a rounding error.
    const timer = { atMs: this.#nowMs + Math.max(ms, 0.001), act };
    const timers = this.#timers;
    timers.splice(timers.findLastIndex(({ atMs }) => atMs <= timer.atMs) + 1, 0, timer);
    return () => void (timers.includes(timer) && timers.splice(timers.indexOf(timer), 1));
  }

  rest(act: () => void): void {
    this.after(REST_MS, act);
  }

  soon(act: () => void): void {
    this.#soon.push(act);
  }

  /** Lets so much time pass; by default until nothing is left to do. */
  run(ms = Infinity): void {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      while (this.#soon.length > 0) this.#soon.shift()!();
      if (this.#timers.length === 0 || this.#timers[0].atMs > untilMs) break;
      const { atMs, act } = this.#timers.shift()!;
      this.#nowMs = Math.max(this.#nowMs, atMs);
      act();
    }
    if (ms < Infinity) this.#nowMs = Math.max(this.#nowMs, untilMs);
  }

  connect(): GateQueue {
    return this.dispatcher.queue({ deliver: () => undefined });
  }

  /** Sends a request as a session does. */
  send(queue: GateQueue, user: string, sending: Sending = {}): Sent {
    const { name = "Tread", fids = [0], bytes = 0, costMs = 0.01, endMs, onEnd } = sending;
    const account = this.accounts.of(user);
    const job: Sent = {
      name,
      fids,
      bytes,
      size: name === "Twrite" ? bytes : 0,
      account,
      user: undefined,
      sentMs: this.#nowMs,
      path: () => undefined,
      keep() {},
      start: (ended) => {
        job.startedMs = this.#nowMs;
        this.started.push(job);
        this.#nowMs += costMs;
        const moved = sending.moves ?? (name === "Twrite" ? bytes : Math.min(bytes, account.readBytesMax));
        const end = () => {
          job.endedMs = this.#nowMs;
          account.bytes += moved;
          ended(moved);
          if (onEnd) this.after(0, onEnd);
        };
        if (endMs) this.after(endMs() - this.#nowMs, end);
        else end();
      },
    };
    if (this.dispatcher.lone === account) job.start(() => {});
    else queue.submit(job);
    return job;
  }

  /** Keeps `count` requests of a user in flight, on a connection of their own. */
  flood(user: string, count: number, sending: Sending = {}): void {
    const queue = this.connect();
    const next = () => void this.send(queue, user, { ...sending, onEnd: next });
    for (let i = 0; i < count; i++) next();
  }

  startedBy(user: string): Sent[] {
    return this.started.filter(({ account }) => account!.name === user);
  }
}

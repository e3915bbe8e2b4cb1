import type { User } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";
import { backOffMs } from "../../os/mod.ts";

/** How many faults in a row suspend a module. */
const FAULTS_MAX = 3;
/** How many users have to see a fault, without a good run between them, for a module to be suspended for all. */
const BLAMERS_MAX = 3;
/** Users whose runs are remembered. */
const CALLERS_MAX = 1000;
const OUT_MS_FIRST = 1000;
const OUT_MS_MAX = 5 * 60_000;
const LINES_MAX = 200;
/** Of one line of a module's log. */
const LINE_CHARS_MAX = 2000;

/** The outcome of one run. */
export interface Outcome {
  /** Undefined where it went well. */
  readonly reason?: string;
  /**
   * Where the module is to blame: `module` for what is wrong with it whatever it is given, `run` for a trap or a limit,
   * which input and arguments may have brought about. An exit code is no fault.
   */
  readonly fault?: "module" | "run";
  readonly fuel: number;
  readonly wallUs: number;
  readonly memoryBytes: number;
}

/** Counters since the node started. */
export interface Stats {
  runs: number;
  failures: number;
  faults: number;
  refused: number;
  cached: number;
  fuel: number;
  wallUs: number;
  memoryBytesMax: number;
}

/** Consecutive faults, and the suspension that they cause, which doubles each time. */
class Streak {
  faults = 0;
  untilMs = -Infinity;
  #timesOut = 0;

  /** The clock may have been set back, so a remaining time above the maximum counts as over. */
  leftMs(nowMs: number): number {
    const leftMs = this.untilMs - nowMs;
    return leftMs > OUT_MS_MAX ? 0 : Math.max(0, leftMs);
  }

  suspend(nowMs: number): void {
    this.untilMs = nowMs + backOffMs({ firstMs: OUT_MS_FIRST, lastMs: OUT_MS_MAX }, ++this.#timesOut);
  }
}

/**
 * A circuit breaker for one module. Several faults in a row suspend it for a time that doubles until a run
 * succeeds. Input and arguments can cause most faults, so only the user who ran it is affected, unless the
 * module fails on any input or for several users. New module contents reset it.
 */
export class Health {
  readonly stats: Stats = {
    runs: 0,
    failures: 0,
    faults: 0,
    refused: 0,
    cached: 0,
    fuel: 0,
    wallUs: 0,
    memoryBytesMax: 0,
  };
  readonly #lines: { caller: string; text: string }[] = [];
  #hash = "";
  #all = new Streak();
  /** The streak of each user whose last run failed, most recent last. */
  readonly #callers = new Map<string, Streak>();
  /** Users who saw a fault since the last good run, or since the last suspension for all. */
  readonly #blamers = new Set<string>();

  /** `now` is in milliseconds since 1970. */
  constructor(readonly name: string, readonly now: () => number = Date.now) {}

  /** EAGAIN while the module is suspended for that user. */
  check(hash: string, caller: string): void {
    if (hash !== this.#hash) {
      this.#hash = hash;
      this.#all = new Streak();
      this.#callers.clear();
      this.#blamers.clear();
    }
    const own = this.#callers.get(caller);
    const now = this.now();
    const streak = own && own.leftMs(now) > this.#all.leftMs(now) ? own : this.#all;
    const leftMs = streak.leftMs(now);
    if (leftMs === 0) return;
    this.stats.refused++;
    throw new NineError(
      "EAGAIN",
      `The translator ${this.name} failed ${streak.faults} times in a row${
        streak === own ? " for this user" : ""
      } ` +
        `and is disabled for another ${
          (leftMs / 1000).toFixed(1)
        } s: see lux9 translator inspect ${this.name}`,
    );
  }

  /** Records a user's run of the module with that hash. */
  ended({ reason, fault, fuel, wallUs, memoryBytes }: Outcome, hash: string, caller: string): void {
    const { stats } = this;
    stats.runs++;
    stats.fuel += fuel;
    stats.wallUs += wallUs;
    stats.memoryBytesMax = Math.max(stats.memoryBytesMax, memoryBytes);
    if (reason !== undefined) {
      stats.failures++;
      this.#say(reason, caller);
      if (fault) stats.faults++;
    }
    // A run may end when there is a new content already.
    if (hash !== this.#hash) return;
    if (reason === undefined) this.#wentWell(caller);
    else if (fault) this.#failed(fault, caller);
  }

  #wentWell(caller: string): void {
    this.#all = new Streak();
    this.#callers.delete(caller);
    this.#blamers.clear();
  }

  #failed(fault: "module" | "run", caller: string): void {
    const now = this.now();
    const own = this.#callers.get(caller) ?? new Streak();
    this.#callers.delete(caller);
    this.#callers.set(caller, own);
    if (this.#callers.size > CALLERS_MAX) this.#callers.delete(this.#callers.keys().next().value!);
    if (++own.faults >= FAULTS_MAX) own.suspend(now);
    this.#all.faults++;
    this.#blamers.add(caller);
    const isOfAll = this.#blamers.size >= BLAMERS_MAX || (fault === "module" && own.faults >= FAULTS_MAX);
    if (!isOfAll) return;
    this.#all.suspend(now);
    // So that one of these users alone cannot suspend it again.
    this.#blamers.clear();
  }

  /** Adds a line to the module's log; control characters are the caller's to escape. */
  #say(text: string, caller: string): void {
    const line = text.length > LINE_CHARS_MAX ? `${text.slice(0, LINE_CHARS_MAX)}…` : text;
    this.#lines.push({ caller, text: `${new Date(this.now()).toISOString()} ${line}\n` });
    if (this.#lines.length > LINES_MAX) this.#lines.shift();
  }

  /** A failure may quote its input, so users see only their own, the owner all, and a session with scopes none. */
  logFor({ name, standing, scopes }: Pick<User, "name" | "standing" | "scopes">): string {
    if (scopes) return "";
    const shown = this.#lines.filter(({ caller }) => standing === "owner" || caller === name);
    return shown.map(({ text }) => text).join("");
  }

  /** `ready`, or until when it is suspended, and for how many if not for all. */
  get status(): string {
    const now = this.now();
    if (this.#all.leftMs(now) > 0) return `out until ${new Date(this.#all.untilMs).toISOString()}`;
    const out = [...this.#callers.values()].filter((streak) => streak.leftMs(now) > 0);
    if (out.length === 0) return "ready";
    const until = new Date(Math.max(...out.map(({ untilMs }) => untilMs))).toISOString();
    return `out until ${until} for ${out.length} ${out.length === 1 ? "user" : "users"}`;
  }
}

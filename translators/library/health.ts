import type { User } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";
import { evictOldest } from "../../lib/evict_oldest.ts";
import { withoutMiddle } from "../../lib/text/without_middle.ts";
import { Breaker } from "./breaker.ts";

/** Inputs whose faults are remembered. */
const INPUTS_MAX = 1000;
/** Stands for the input where a module fails whatever it is given. */
const ANY_INPUT = "";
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

/** The refusal of a run that is suspended. */
export class Blocked extends NineError {
  /** `fault` is the reason for which this user's last run failed. */
  constructor(message: string, readonly fault: string | undefined) {
    super("EAGAIN", message);
  }
}

/**
 * The counters, log and circuit breakers of one module. Input and arguments cause most faults, so each combination of
 * them has a breaker of its own, and a bad input never blocks a good one. New module contents reset the breakers.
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
  readonly #breakers = new Map<string, Breaker>();

  /** `now` is in milliseconds since 1970. */
  constructor(readonly name: string, readonly now: () => number = Date.now) {}

  /** EAGAIN while the run is suspended for that user. `input` is any text that identifies its input and arguments. */
  check(hash: string, caller: string, input = ANY_INPUT): void {
    if (hash !== this.#hash) {
      this.#hash = hash;
      this.#breakers.clear();
    }
    const now = this.now();
    for (const key of [ANY_INPUT, input]) {
      const breaker = this.#breakers.get(key);
      const streak = breaker?.suspension(caller, now);
      if (!streak) continue;
      this.stats.refused++;
      const scope = (streak === breaker!.all ? "" : " for this user") +
        (key === ANY_INPUT ? "" : " on this input");
      const seconds = (streak.leftMs(now) / 1000).toFixed(1);
      const cause = streak.reason === undefined ? "" : `. ${streak.reason}`;
      throw new Blocked(
        `The translator ${this.name} failed ${streak.faults} times in a row${scope} ` +
          `and is disabled for another ${seconds} s: see lux9 translator inspect ${this.name}${cause}`,
        streak.reason,
      );
    }
  }

  /** Records a user's run of the module with that hash. */
  ended(
    { reason, fault, fuel, wallUs, memoryBytes }: Outcome,
    hash: string,
    caller: string,
    input = ANY_INPUT,
  ): void {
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
    if (reason === undefined) {
      for (const key of [ANY_INPUT, input]) this.#breakers.get(key)?.wentWell(caller);
    } else if (fault) {
      const breaker = this.#breakers.getOrInsertComputed(
        fault === "module" ? ANY_INPUT : input,
        () => new Breaker(),
      );
      breaker.failed(fault, withoutMiddle(reason, LINE_CHARS_MAX), caller, this.now());
      evictOldest(this.#breakers, INPUTS_MAX);
    }
  }

  /** Adds a line to the module's log; control characters are the caller's to escape. */
  #say(text: string, caller: string): void {
    const line = withoutMiddle(text, LINE_CHARS_MAX);
    this.#lines.push({ caller, text: `${new Date(this.now()).toISOString()} ${line}\n` });
    if (this.#lines.length > LINES_MAX) this.#lines.shift();
  }

  /** A failure may quote its input, so users see only their own, the owner all, and a session with scopes none. */
  logFor({ name, standing, scopes }: Pick<User, "name" | "standing" | "scopes">): string {
    if (scopes) return "";
    const shown = this.#lines.filter(({ caller }) => standing === "owner" || caller === name);
    return shown.map(({ text }) => text).join("");
  }

  /** `ready`, or until when it is suspended on some input, and for how many if not for all. */
  get status(): string {
    const now = this.now();
    const breakers = [...this.#breakers.values()];
    const forAll = breakers.find(({ all }) => all.leftMs(now) > 0);
    if (forAll) return `out until ${new Date(forAll.all.untilMs).toISOString()}`;
    const out = breakers.flatMap(({ callers }) => [...callers]).filter(([, streak]) =>
      streak.leftMs(now) > 0
    );
    if (out.length === 0) return "ready";
    const until = new Date(out.reduce((last, [, { untilMs }]) => Math.max(last, untilMs), 0)).toISOString();
    const users = new Set(out.map(([user]) => user)).size;
    return `out until ${until} for ${users} ${users === 1 ? "user" : "users"}`;
  }
}

import { backOffMs } from "../../os/mod.ts";

/** How many faults in a row suspend a module. */
const FAULTS_MAX = 3;
/** How many users have to see a fault, without a good run between them, for a module to be suspended for all. */
const BLAMERS_MAX = 3;
/** Users whose runs are remembered. */
const CALLERS_MAX = 1000;
const OUT_MS_FIRST = 1000;
const OUT_MS_MAX = 5 * 60_000;

/** Consecutive faults, and the suspension that they cause, which doubles each time. */
class Streak {
  faults = 0;
  /** Of a user's last fault. It may quote a file, so no other user gets it. */
  reason: string | undefined;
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
 * A circuit breaker. Several faults in a row suspend a run for a time that doubles until it succeeds. Only the user who
 * ran it is affected, unless the module itself is at fault or the run fails for several users.
 */
export class Breaker {
  all = new Streak();
  /** The streak of each user whose last run failed, most recent last. */
  readonly callers = new Map<string, Streak>();
  /** Users who saw a fault since the last good run, or since the last suspension for all. */
  readonly #blamers = new Set<string>();

  /** The streak that suspends the run for this user, if any. */
  suspension(caller: string, nowMs: number): Streak | undefined {
    const own = this.callers.get(caller);
    const streak = own && own.leftMs(nowMs) > this.all.leftMs(nowMs) ? own : this.all;
    return streak.leftMs(nowMs) > 0 ? streak : undefined;
  }

  wentWell(caller: string): void {
    this.all = new Streak();
    this.callers.delete(caller);
    this.#blamers.clear();
  }

  failed(fault: "module" | "run", reason: string, caller: string, nowMs: number): void {
    const own = this.callers.get(caller) ?? new Streak();
    own.reason = reason;
    this.callers.delete(caller);
    this.callers.set(caller, own);
    if (this.callers.size > CALLERS_MAX) this.callers.delete(this.callers.keys().next().value!);
    if (++own.faults >= FAULTS_MAX) own.suspend(nowMs);
    this.all.faults++;
    this.#blamers.add(caller);
    const isOfAll = this.#blamers.size >= BLAMERS_MAX || (fault === "module" && own.faults >= FAULTS_MAX);
    if (!isOfAll) return;
    this.all.suspend(nowMs);
    // So that one of these users alone cannot suspend it again.
    this.#blamers.clear();
  }
}

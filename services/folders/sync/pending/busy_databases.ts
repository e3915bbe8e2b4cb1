/** Decides when an SQLite database that a program keeps committing to is copied. The times are those of `performance.now()`. */
import { pauseAfter } from "./busy_rules.ts";

/** A database that has not rested for this long is copied between two commits. A first failure is repeated as soon. */
const SOON_MS = 5000;
const QUIET_MS = 2000;
/** After a failure, a command that waits halves the pause, and shortens it to at most this. */
const HURRIED_PAUSE_MS_MAX = 300_000;

export type DatabaseStep =
  /** The files are read where they are, and that is given up at the first write. */
  | "ordinary"
  /** The files are copied quickly between two commits, and that copy is read. */
  | "copy"
  | "wait"
  /** As `wait`, but nothing has changed since the last look, so the program may have stopped. */
  | "may be resting";

/** The record of one database that has been put off. */
export class BusyDatabase {
  /** The volume has the commits from before this time. */
  sinceMs: number;
  /** Why the copies fail. A single failure may be bad luck, and is not shown. */
  error: string | undefined;
  #stamps: string;
  /** When a look last found that the database had changed. Undefined until one has. */
  #changedMs: number | undefined;
  #spoiltReads = 0;
  #lastStep: DatabaseStep = "ordinary";
  #wasCopied = false;
  #failures = 0;
  /** When the next copy is due, and the earliest time for one that a command waits for. */
  #dueMs: number;
  #earliestMs: number;

  constructor(stamps: string, sinceMs: number) {
    this.#stamps = stamps;
    this.sinceMs = sinceMs;
    this.#dueMs = this.#earliestMs = sinceMs + SOON_MS;
  }

  /** `stamps` are those of its files now. `wasSpoilt`: a write has ended the ordinary read of the last look. */
  step(stamps: string, wasSpoilt: boolean, nowMs: number): DatabaseStep {
    const hasChanged = stamps !== this.#stamps;
    if (hasChanged) {
      this.#stamps = stamps;
      this.#changedMs = nowMs;
      if (wasSpoilt && this.#lastStep === "ordinary") this.#spoiltReads++;
    }
    this.#lastStep = this.#stepAt(nowMs, hasChanged);
    return this.#lastStep;
  }

  #stepAt(nowMs: number, hasChanged: boolean): DatabaseStep {
    if (this.#changedMs === undefined) return "ordinary";
    // The doubling ends as soon as it exceeds the pauses between the program's commits.
    if (nowMs - this.#changedMs >= QUIET_MS * 2 ** this.#spoiltReads) return "ordinary";
    if (nowMs >= this.#dueMs) return "copy";
    if (!this.#wasCopied && this.#spoiltReads === 0) return "ordinary";
    return hasChanged ? "wait" : "may be resting";
  }

  /** The volume has got a copy of `bytes` that was begun at `beganMs`. */
  stored(beganMs: number, bytes: number, nowMs: number): void {
    const tookMs = nowMs - beganMs;
    this.sinceMs = beganMs;
    this.error = undefined;
    this.#failures = 0;
    this.#schedule(nowMs + pauseAfter({ tookMs, writtenBytes: bytes, failures: 0 }), nowMs + tookMs);
  }

  /** The copy was sound, but something else had to be done first, such as moving a conflict aside. */
  putOff(nowMs: number): void {
    this.#schedule(nowMs + SOON_MS, nowMs + SOON_MS);
  }

  /** With `mayBeChance`, the first failure in a row is only tried again. */
  failed(error: string, mayBeChance: boolean, beganMs: number, nowMs: number): void {
    this.#failures++;
    if (mayBeChance && this.#failures === 1) return this.putOff(nowMs);
    this.error = error;
    const pauseMs = pauseAfter({ tookMs: nowMs - beganMs, writtenBytes: 0, failures: this.#failures });
    this.#schedule(nowMs + pauseMs, nowMs + Math.min(pauseMs / 2, HURRIED_PAUSE_MS_MAX));
  }

  /** Shortens the pause, if the volume may lack commits from before `awaitedMs`. */
  hurry(awaitedMs: number): void {
    if (this.sinceMs < awaitedMs) this.#dueMs = this.#earliestMs;
  }

  #schedule(dueMs: number, earliestMs: number): void {
    this.#wasCopied = true;
    this.#dueMs = dueMs;
    this.#earliestMs = earliestMs;
  }
}

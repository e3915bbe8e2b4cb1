import { AppendRuns } from "./append_runs.ts";
import { PERIOD_MS, REST_MS } from "./busy_rules.ts";

/** The record of a file that has been put off. The times are those of `performance.now()`. */
export interface BusyFile {
  /** Its stamp at the last look. */
  stamp: string;
  /** When a look last found another stamp. Undefined until one has. */
  changedMs?: number;
  /** Whether that change was another file under its name, as an atomic save leaves it. */
  wasReplaced?: boolean;
  /** The volume has the writes from before this time. */
  sinceMs: number;
  /** When its next copy is due, and the earliest time for one that a command asks for after a failure. */
  dueMs: number;
  earliestMs: number;
  /** When its last copy began, with or without success. */
  triedMs: number;
  spoiltCopies: number;
  /** The number of copies that were begun while it was busy, and how many of the last ones have failed. */
  attempts: number;
  failures: number;
  isCopying: boolean;
  /** Why the last copy has failed. */
  error?: string;
}

/** The files of a folder that programs keep writing. Like the backlog, this is not stored. */
export class BusyFiles {
  /** The paths of which the volume has unfinished copies. */
  readonly unfinished = new Set<string>();
  readonly appends = new AppendRuns();
  /** When the next file that is marked as growing may have come to rest. */
  restDueMs = Infinity;
  /** A command waits for the writes from before this time. */
  awaitedMs = -Infinity;
  readonly #files = new Map<string, BusyFile>();

  /** Begins to follow a file, unless that is done already. */
  follow(path: string, stamp: string, sinceMs: number): BusyFile {
    const dueMs = sinceMs + PERIOD_MS;
    return this.#files.getOrInsert(path, {
      stamp,
      sinceMs,
      dueMs,
      earliestMs: dueMs,
      triedMs: sinceMs,
      spoiltCopies: 0,
      attempts: 0,
      failures: 0,
      isCopying: false,
    });
  }

  /** Shortens the pauses after costly copies, because a command waits for the files. */
  hurry(): void {
    for (const file of this.#files.values()) file.dueMs = file.earliestMs;
  }

  /**
   * The time until a file that has been put off since `sinceMs` is copied for a command that waits, or Infinity if none does.
   * Until then the program can finish an ordinary save.
   */
  awaitedInMs(sinceMs: number): number {
    return sinceMs < this.awaitedMs ? sinceMs + REST_MS - performance.now() : Infinity;
  }

  forget(path: string): void {
    this.#files.delete(path);
  }

  keepOnly(isWaiting: (path: string) => boolean): void {
    for (const path of this.#files.keys()) if (!isWaiting(path)) this.#files.delete(path);
  }
}

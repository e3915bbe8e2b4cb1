/** A wait ends when a stage has made no progress for this long. */
export const STALL_MS = 45_000;
const LOOK_MS = { first: 5, last: 250 };

/** How far a stage has come, on a scale of its own, such as a time or the number of an operation. */
export interface Position {
  /** The newest change that the stage has taken, and the one up to which it has passed all on. */
  readonly taken: number;
  readonly passed: number;
  /** Changes while the stage works on a single long change. */
  readonly steps?: number;
}

export interface Clock {
  nowMs(): number;
  sleep(ms: number): Promise<void>;
}

/**
 * Waits until a stage has passed on the changes that it had at its first answer, so a stage that is fed all the time ends
 * the wait too. Returns false if it stalls or is gone. `look` gives undefined while the stage does not answer.
 * `firstStallMs` is the limit until the stage is seen to move, for one that has stalled an earlier wait.
 */
export async function awaitStage(
  look: () => Promise<Position | "gone" | undefined>,
  clock: Clock,
  firstStallMs: number = STALL_MS,
): Promise<boolean> {
  let stallMs = firstStallMs;
  let target: number | undefined;
  let last: Position | undefined;
  let movedMs = clock.nowMs();
  for (let restMs = LOOK_MS.first;; restMs = Math.min(2 * restMs, LOOK_MS.last)) {
    const now = await look();
    if (now === "gone") return false;
    if (now !== undefined) {
      if (now.passed >= (target ??= now.taken)) return true;
      if (now.passed !== last?.passed || now.steps !== last.steps) {
        movedMs = clock.nowMs();
        if (last !== undefined) stallMs = STALL_MS;
      }
      last = now;
    }
    if (clock.nowMs() - movedMs > stallMs) return false;
    await clock.sleep(restMs);
  }
}

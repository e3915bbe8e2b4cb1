interface Timestamp {
  readonly sec: number;
  readonly nsec: number;
}

/** A result may be so far ahead of the time of day before the clock counts as set back, ms. */
const STEP_MS = 100;

/**
 * The time of day to the microsecond. `Date.now` has only milliseconds. A steady clock has more, but it stops while the
 * machine sleeps, and ignores corrections. So the steady clock is added to a starting time, which follows `Date.now`.
 *
 * A result is never earlier than `Date.now` was before the call, since callers compare a file's time with that.
 */
export function wallClock(
  nowMs: () => number = () => Date.now(),
  steadyMs: () => number = () => performance.now(),
): () => Timestamp {
  let beganMs = nowMs() - steadyMs();
  return () => {
    const now = nowMs();
    const steady = steadyMs();
    let ms = beganMs + steady;
    if (ms < now || ms - now > STEP_MS) {
      beganMs = now - steady;
      ms = now;
    }
    const sec = Math.floor(ms / 1000);
    return { sec, nsec: Math.floor((ms - sec * 1000) * 1e6) };
  };
}

/** The time of day of this machine. */
export const wallTime: () => Timestamp = wallClock();

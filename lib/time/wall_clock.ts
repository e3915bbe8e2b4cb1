interface Timestamp {
  readonly sec: number;
  readonly nsec: number;
}

/** The two differ by so much where the machine slept, or its clock was set, ms. */
const STEP_MS = 100;

/**
 * The time of day to the microsecond. `Date.now` has milliseconds; a steady clock has more, but neither counts the time that a machine sleeps, nor hears that its clock was set right.
 * So it is read on top of a time of day that is taken anew whenever both no longer agree.
 */
export function wallClock(
  nowMs: () => number = () => Date.now(),
  steadyMs: () => number = () => performance.now(),
): () => Timestamp {
  let beganMs = nowMs() - steadyMs();
  return () => {
    let ms = beganMs + steadyMs();
    const now = nowMs();
    if (Math.abs(now - ms) > STEP_MS) {
      beganMs = now - steadyMs();
      ms = now;
    }
    const sec = Math.floor(ms / 1000);
    return { sec, nsec: Math.floor((ms - sec * 1000) * 1e6) };
  };
}

/** The time of day of this machine. */
export const wallTime: () => Timestamp = wallClock();

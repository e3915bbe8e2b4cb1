/**
 * The clock by which restore points expire. It adds up the time that passes between each writer's updates, and leaves out
 * every step that may be a jump of that writer's clock.
 */
import type { ArchiveClock } from "../head/mod.ts";

export const DAY_SEC = 86_400;
/** A step up to this counts as time that has passed. Points are kept this much longer, in case it was a jump. */
export const STEP_SEC_MAX = 1.5 * DAY_SEC;
const PAUSE_SEC_MAX = 31 * DAY_SEC;
const WRITERS_MAX = 64;

type Writer = ArchiveClock["writers"][number];

/** The clock after an update by the writer with this key, whose own clock shows `nowSec`. */
export function advanceClock(clock: ArchiveClock, key: string, nowSec: number): ArchiveClock {
  const before = clock.writers.find((writer) => writer.key === key);
  const after = before ? stepped(before, nowSec) : { key, timeSec: nowSec, ageSec: 0, pausesSec: [] };
  // Writers live through the same time, so their steps do not add up.
  const ageSec = Math.max(clock.ageSec, after.ageSec);
  const others = clock.writers.filter((writer) => writer !== before).slice(1 - WRITERS_MAX);
  return { ageSec, writers: [...others, { ...after, ageSec }] };
}

/** The notice for a new writer that takes the place of another, if there is no room for both. */
export function crowdedClockNotice({ writers }: ArchiveClock, key: string): string | undefined {
  if (writers.length < WRITERS_MAX || writers.some((writer) => writer.key === key)) return undefined;
  return `More than ${WRITERS_MAX} nodes have written to this vault. If they all still do, its restore points may expire late: remove the vault from some nodes`;
}

function stepped(writer: Writer, timeSec: number): Writer {
  const stepSec = timeSec - writer.timeSec;
  if (stepSec < -STEP_SEC_MAX) return { ...writer, timeSec, pausesSec: [] };
  // After a small step back, the same hours must not count twice.
  if (stepSec <= 0) return writer;
  if (stepSec <= STEP_SEC_MAX) {
    const pausesSec = writer.pausesSec.map((sec) => Math.max(0, sec - stepSec));
    return { ...writer, timeSec, ageSec: writer.ageSec + stepSec, pausesSec };
  }
  // A disk that is plugged in once a week has only long steps. One counts if it is about as long as the two before it.
  const [last = 0, beforeLast = 0] = writer.pausesSec;
  const isUsual = stepSec <= 2 * Math.max(last, beforeLast);
  return {
    ...writer,
    timeSec,
    ageSec: writer.ageSec + (isUsual ? Math.min(stepSec, last, beforeLast, PAUSE_SEC_MAX) : 0),
    pausesSec: [stepSec, last],
  };
}

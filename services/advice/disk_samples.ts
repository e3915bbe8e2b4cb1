/** The free space of the home's disk at one time. */
export interface DiskSample {
  readonly timeMs: number;
  readonly freeBytes: number;
}

export const SAMPLE_MS = 3_600_000;
const SAMPLES_MAX = 72;

/** Keeps three days of hourly samples. Those from before the clock was set back go. */
export function withSample(samples: readonly DiskSample[], sample: DiskSample): DiskSample[] {
  return [...samples.filter(({ timeMs }) => timeMs < sample.timeMs), sample].slice(-SAMPLES_MAX);
}

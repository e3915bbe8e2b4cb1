import { DAY_MS, HOUR_MS } from "./checks/check.ts";
import type { DiskSample } from "./disk_samples.ts";

const SPAN_MS_MIN = 6 * HOUR_MS;
const SAMPLES_MIN = 6;
/** The free space runs out within this time. */
export const FORECAST_DAYS = 7;

/** The bytes a day that a disk steadily loses, or 0. The last sample is the present. */
export function lossPerDay(samples: readonly DiskSample[]): number {
  if (samples.length < SAMPLES_MIN) return 0;
  const first = samples[0];
  const last = samples.at(-1)!;
  if (last.timeMs - first.timeMs < SPAN_MS_MIN) return 0;
  const loss = (from: DiskSample, to: DiskSample) =>
    (from.freeBytes - to.freeBytes) / (to.timeMs - from.timeMs) * DAY_MS;
  // One large copy is no trend, so the loss must show in each third of the time.
  const third = (n: number) => samples[Math.round(n * (samples.length - 1) / 3)];
  const losses = [0, 1, 2].map((n) => loss(third(n), third(n + 1)));
  if (losses.some((one) => one <= 0)) return 0;
  return Math.min(losses.sort((a, b) => a - b)[1], loss(first, last));
}

import { plural } from "../base/words.ts";

/** The estimate follows the speed over this time. */
const WINDOW_MS = 20_000;
const MEASURED_MS_MIN = 2000;
/** A few small files say nothing about the speed. It takes this many bytes, or this part of the rest. */
const MEASURED_BYTES_MIN = 1_000_000;
const MEASURED_PART_MIN = 0.02;

/** Estimates the time that an upload still takes. */
export class TimeLeft {
  #samples: { ms: number; bytes: number }[] = [];

  /** Notes the progress at the time `ms`. Returns a text such as "3 minutes", once there is enough to go by. */
  estimate(ms: number, sentBytes: number, bytes: number): string | undefined {
    const samples = this.#samples;
    samples.push({ ms, bytes: sentBytes });
    // The time before the first bytes, as during a question, does not count.
    while (samples.length > 1 && (samples[1].bytes === samples[0].bytes || ms - samples[0].ms > WINDOW_MS)) {
      samples.shift();
    }
    const measuredMs = ms - samples[0].ms;
    const measuredBytes = sentBytes - samples[0].bytes;
    const restBytes = bytes - sentBytes;
    const bytesMin = Math.min(MEASURED_BYTES_MIN, restBytes * MEASURED_PART_MIN);
    if (measuredMs < MEASURED_MS_MIN || measuredBytes <= bytesMin) return undefined;
    return durationText(restBytes / measuredBytes * measuredMs / 1000);
  }

  /** Call after an outage. */
  reset(): void {
    this.#samples = [];
  }
}

function durationText(sec: number): string {
  if (sec < 90) return plural(Math.max(1, Math.round(sec)), "second");
  return sec < 90 * 60 ? plural(Math.round(sec / 60), "minute") : plural(Math.round(sec / 3600), "hour");
}

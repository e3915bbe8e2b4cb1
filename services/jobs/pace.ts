import { bytesText } from "../../lib/text/bytes_text.ts";
import { timeText } from "../../lib/text/time_text.ts";

const SAMPLE_MS = 1000;
/** The rate is the mean since the oldest of these, so that it follows a link that becomes faster or slower. */
const SAMPLES_MAX = 15;

/** The rate of one scan or copy, for the progress line. */
export class Pace {
  #samples: { readonly ms: number; readonly bytes: number }[] = [];

  constructor(readonly now: () => number = () => performance.now()) {}

  /** As `3.0 MB of 9.0 MB, 1.0 MB/s, 6 s left`. Cheap enough to call for each file. */
  text(bytes: number, bytesAll = 0): string {
    const ms = this.now();
    const last = this.#samples.at(-1);
    // A copy may begin again after its connection broke.
    if (last === undefined || bytes < last.bytes) this.#samples = [{ ms, bytes }];
    else if (ms >= last.ms + SAMPLE_MS) this.#samples = [...this.#samples, { ms, bytes }].slice(-SAMPLES_MAX);
    const amount = bytesText(bytes) + (bytesAll > 0 && bytesAll >= bytes ? ` of ${bytesText(bytesAll)}` : "");
    const [first] = this.#samples;
    const rate = ms < first.ms + SAMPLE_MS ? 0 : Math.round((bytes - first.bytes) * 1000 / (ms - first.ms));
    if (rate === 0) return amount;
    const left = bytesAll > bytes ? `, ${timeText(Math.ceil((bytesAll - bytes) / rate))} left` : "";
    return `${amount}, ${bytesText(rate)}/s${left}`;
  }
}

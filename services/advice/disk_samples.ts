import { z } from "zod";
import { readStateFile } from "../../lib/io/state_file.ts";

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

/** The samples that an earlier run has stored. Those from before a long stop say nothing about the present trend. */
export async function storedSamples(file: string, nowMs: number): Promise<DiskSample[]> {
  const schema = z.array(z.object({ timeMs: z.number(), freeBytes: z.number() })).max(SAMPLES_MAX);
  const samples = await readStateFile(file, schema) ?? [];
  return samples.filter(({ timeMs }) => nowMs - timeMs < SAMPLES_MAX * SAMPLE_MS);
}

import type { Limits } from "./manifest.ts";

/** Fixed limits that a manifest cannot set. */
const TABLE_ELEMENTS_MAX = 100_000;
const STDERR_BYTES_MAX = 16 * 1024;

/** The limits of a run, in the engine's units. */
export interface RunLimits {
  readonly fuel?: bigint;
  readonly memoryBytes: number;
  readonly tableElements: number;
  readonly wallMs: number;
  readonly outputBytes: number;
  readonly stderrBytes: number;
}

/** Converts a manifest's limits for a run. */
export function runLimits({ fuel, memory, time, output }: Limits): RunLimits {
  return {
    ...(fuel === undefined ? {} : { fuel: BigInt(fuel) }),
    memoryBytes: memory,
    tableElements: TABLE_ELEMENTS_MAX,
    wallMs: time,
    outputBytes: output,
    stderrBytes: STDERR_BYTES_MAX,
  };
}

import { usableMemoryBytes } from "../../lib/usable_memory.ts";

const MIB = 1024 ** 2;
/** Most built-in translators may use this much, and so may a compiler for a large module. */
const BYTES_PER_JOB = 1024 * MIB;
const FED_RUNS_MAX = 4;

/** How much work the engine takes on at once. */
export interface Capacity {
  readonly runsMax: number;
  /** Further runs, which read the output of a run that is under way. */
  readonly fedRunsMax: number;
  readonly compilersMax: number;
  /** No run gets more memory than this, whatever its manifest allows. */
  readonly runBytesMax: number;
}

/**
 * Sizes the engine for a machine. Built-in translators run inside the node, so a run that took all of the memory would make the
 * kernel kill the node. With half of it as its limit, the run fails by itself.
 */
export function capacityOf(
  cores: number = navigator.hardwareConcurrency,
  memoryBytes: number = usableMemoryBytes({ withSwap: true }),
): Capacity {
  const jobs = Math.floor(memoryBytes / BYTES_PER_JOB);
  // With one run on two cores, the stages of a build would take turns, and one core would idle.
  const runsMax = Math.max(1, Math.min(Math.max(cores - 1, Math.min(cores, 2)), jobs));
  return {
    runsMax,
    fedRunsMax: Math.max(0, Math.min(FED_RUNS_MAX, jobs - runsMax)),
    compilersMax: Math.max(1, Math.min(Math.floor(cores / 2), jobs)),
    runBytesMax: Math.floor(memoryBytes / 2 / MIB) * MIB,
  };
}

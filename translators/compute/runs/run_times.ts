import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { StageReport } from "../evaluation.ts";

/** To send a shorter run to another node costs more than the run. */
const SHORT_US = 5000;
/** So one slow run, such as the one that loads a script, is soon outweighed. */
const COUNTED_US_MAX = 4 * SHORT_US;
const WEIGHT_OF_LAST = 0.25;
const STAGES_MAX = 256;

/** How long the recent runs of each module took on this node, by its arguments. It decides where a run happens, and never its result. */
export class RunTimes {
  readonly #averagesUs = new Map<string, number>();

  add(stage: StageReport): void {
    if (!stage.about || stage.about.node) return;
    const key = keyOf(stage);
    const beforeUs = this.#averagesUs.get(key) ?? 2 * SHORT_US;
    const lastUs = Math.min(stage.about.wallUs, COUNTED_US_MAX);
    evictOldest(this.#averagesUs.set(key, beforeUs + WEIGHT_OF_LAST * (lastUs - beforeUs)), STAGES_MAX);
  }

  /** False until several runs have shown it. */
  isShort(stage: StageReport): boolean {
    return (this.#averagesUs.get(keyOf(stage)) ?? Infinity) < SHORT_US;
  }
}

function keyOf({ module, args }: StageReport): string {
  return [module, ...args].join("\0");
}

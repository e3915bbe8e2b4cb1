import { NineError } from "../../os/mod.ts";
import type { EvictionResults, EvictionStep } from "../volume/mod.ts";
import type { ExclusiveWork } from "./exclusive_work.ts";
import type { Keeper } from "./keeper.ts";

/** Runs one step of a bounded replica's eviction. Only the short ones block local changes. */
export async function runEvictionStep(
  step: EvictionStep,
  keeper: Keeper,
  exclusiveWork: ExclusiveWork,
): Promise<EvictionResults[keyof EvictionResults]> {
  if (step.do === "settle") return await exclusiveWork.run((keeper) => keeper.makeDurable());
  if (step.do === "count") return keeper.evictor.beginRound(step).bytes;
  if (keeper.evictor.round === undefined) throw new NineError("EAGAIN", "The eviction was interrupted");
  return step.do === "offer"
    ? keeper.evictor.round.offer(step.bytes)
    : await exclusiveWork.run((keeper) => keeper.evictor.evict(step.ids));
}

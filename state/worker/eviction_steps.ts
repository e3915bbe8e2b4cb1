import { NineError } from "../../os/mod.ts";
import type { EvictionResults, EvictionStep } from "../volume/mod.ts";
import type { ExclusiveWork } from "./exclusive_work.ts";
import type { VolumeWriter } from "./volume_writer.ts";

/** Runs one step of a bounded replica's eviction. Only the short ones block local changes. */
export async function runEvictionStep(
  step: EvictionStep,
  writer: VolumeWriter,
  exclusiveWork: ExclusiveWork,
): Promise<EvictionResults[keyof EvictionResults]> {
  if (step.do === "settle") return await exclusiveWork.run((writer) => writer.makeDurable());
  if (step.do === "count") return writer.evictor.beginRound(step).bytes;
  if (writer.evictor.round === undefined) throw new NineError("EAGAIN", "The eviction was interrupted");
  return step.do === "offer"
    ? writer.evictor.round.offer(step.bytes)
    : await exclusiveWork.run((writer) => writer.evictor.evict(step.ids));
}

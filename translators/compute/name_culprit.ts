import type { InputName } from "./inputs/input.ts";
import { Job } from "./remote/job.ts";
import { ModuleFailure } from "./runs/module_failure.ts";

/** Adds this reader's path of the input that made a run fail. Other errors stay as they are. */
export function nameCulprit(thrown: unknown, inputs: readonly InputName[]): unknown {
  if (!(thrown instanceof ModuleFailure)) return thrown;
  const { errno, reason, culprit } = thrown;
  const trail = culprit.trail.length === 0 && inputs.length === 1 ? [0] : culprit.trail;
  // The reader of an output with one input needs no name.
  const isNamed = inputs.length > 1 || trail.length > 1;
  let path: string | undefined;
  for (const index of trail) {
    const input: InputName | undefined = inputs.at(index);
    path = input?.path ?? path;
    inputs = input?.origin instanceof Job ? input.origin.inputs : [];
  }
  return new ModuleFailure(errno, reason, { trail, path, isNamed });
}

import type { RunRequest } from "../run.ts";

/** The users who wait for a run, in arrival order; if there are none, its original caller. */
export function callersOf({ caller, sharers }: RunRequest): readonly string[] {
  const names = sharers ? [...sharers.names] : [];
  return names.length > 0 ? names : [caller];
}

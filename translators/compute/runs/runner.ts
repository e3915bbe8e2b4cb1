import type { RunRequest, RunResult } from "../../engine/mod.ts";

/** The part of the engine that this folder needs. */
export interface Runner {
  run(request: RunRequest): Promise<RunResult>;
}

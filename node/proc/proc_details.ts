import type { CtlTree } from "../../servers/ctl/mod.ts";
import type { Child } from "../../lib/supervisor/mod.ts";
import type { ProcStatus } from "./proc_status.ts";

interface ProcDetails {
  status(): Partial<ProcStatus>;
  readonly files: CtlTree;
}

/** The jobs of `lux9 cpu` that run here or use this node's files, by their names in `/proc`. */
export const procJobs = new Map<string, Pick<ProcStatus, "state" | "pid" | "user" | "command">>();

/** The fields and files that a child has beyond those of every child, or in their place. */
export const procDetails = new WeakMap<Child, ProcDetails>();

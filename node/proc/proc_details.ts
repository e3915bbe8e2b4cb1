import type { CtlTree } from "../../servers/ctl/mod.ts";
import type { Child } from "../../supervisor/mod.ts";
import type { ProcStatus } from "./proc_status.ts";

interface ProcDetails {
  status(): Partial<ProcStatus>;
  readonly files: CtlTree;
}

/** The fields and files that a child has beyond those of every child, or in their place. */
export const procDetails = new WeakMap<Child, ProcDetails>();

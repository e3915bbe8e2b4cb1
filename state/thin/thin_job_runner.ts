import { NineError } from "../../os/mod.ts";
import type { ExternalSweep } from "../collect/mod.ts";
import { isThin } from "../store/thin_rows.ts";
import type { ThinJobs, ThinStep, ThinStepResult } from "../volume/mod.ts";
import { keep } from "./keep.ts";
import type { Steps, ThinParts } from "./parts.ts";
import { protect } from "./pins.ts";
import { forget, refer } from "./refer.ts";
import { attach, checkDetach, detach } from "./roots.ts";
import { sweep } from "./sweep.ts";
import { takeBack } from "./take_back.ts";

type Jobs = {
  readonly [Name in keyof ThinJobs]: (
    parts: ThinParts,
    ...args: Parameters<ThinJobs[Name]>
  ) => Steps<ReturnType<ThinJobs[Name]>>;
};

const JOBS: Jobs = {
  attach,
  detach,
  refer,
  forget,
  keep,
  takeBack,
  protect,
  *checkDetach(parts, root) {
    yield checkDetach(parts, root);
  },
};

/** Runs the jobs for thin folders, one step for each call of the main isolate. Each job can be repeated after a crash. */
export class ThinJobRunner {
  readonly #running = new Map<number, Steps<unknown>>();

  constructor(readonly parts: ThinParts) {}

  get isOn(): boolean {
    return isThin(this.parts.db);
  }

  run(step: ThinStep): Omit<ThinStepResult, "isCheckpointDue"> {
    const steps = step.do === "begin"
      ? (JOBS[step.job] as (parts: ThinParts, ...args: unknown[]) => Steps<unknown>)(this.parts, ...step.args)
      : this.#running.get(step.id);
    if (steps === undefined) throw new NineError("EAGAIN", "The volume's Worker was restarted");
    this.#running.delete(step.id);
    const { done, value } = step.do === "cancel" ? steps.return(undefined) : steps.next();
    if (done) return { isDone: true, value, releasedBytes: 0 };
    this.#running.set(step.id, steps);
    return { isDone: false, releasedBytes: value ?? 0 };
  }

  readonly sweep: ExternalSweep = (...args) =>
    this.isOn ? sweep(this.parts, ...args) : { isMore: false, isErased: true };
}

import type { SetupForm, SetupJob } from "../../faces/setup/mod.ts";

/** The first message to a job's Worker. Any later one is "stop". */
export interface Run {
  readonly home: string;
  readonly form: SetupForm;
  /** The answers to the questions that ended earlier runs. */
  readonly answers: ReadonlyMap<string, boolean>;
  /** The key of an earlier run, once the user has saved it. */
  readonly savedKey?: string;
}

export type Line = SetupJob["lines"][number];
export type Question = Pick<SetupJob, "question" | "key">;

/** A change of the job. The one with a `state` is the last. */
export type Report = Partial<Pick<SetupJob, "state" | "progress" | "canStop">> & Question & { line?: Line };

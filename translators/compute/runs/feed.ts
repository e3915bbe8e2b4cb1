import type { About } from "../../cache/mod.ts";
import type { GrowingInput } from "../inputs/input.ts";
import { ModuleFailure } from "./module_failure.ts";
import type { SharedRun } from "./shared_run.ts";
import { notesOfStages } from "./stage_notes.ts";
import type { Step } from "./steps.ts";

/** Lets a stage read the run of the stage before it. It keeps that run going until it is closed. */
export class Feed implements GrowingInput {
  readonly hasGrants: boolean;
  readonly mayVary: boolean;

  /** `steps` end with that of the run, and `before` is the run's own feed. */
  constructor(
    readonly run: SharedRun,
    readonly steps: readonly Step[],
    readonly name: string,
    readonly user: string,
    readonly before: GrowingInput | undefined,
  ) {
    const { module, report } = steps.at(-1)!;
    this.hasGrants = module.grants.length > 0 || before?.hasGrants === true;
    this.mayVary = this.hasGrants || module.hasRealClock === true || before?.mayVary === true;
    run.hold(user);
    if (run.firstNotes) report.firstNotes = run.firstNotes;
    run.ended.then(() => {
      if (run.hasFailed) return;
      report.about = run.result!.about;
      report.key = run.result!.key;
    });
  }

  get hash(): string | undefined {
    return this.run.hasFailed ? undefined : this.run.result?.about.hash;
  }

  get failure(): unknown {
    return this.run.failure?.thrown;
  }

  get asked(): About["asked"] {
    return this.run.asked ?? this.before?.asked;
  }

  get besideBytes(): number {
    return this.run.spool.bytes + this.run.spool.inputBytes();
  }

  get notes(): string[] {
    return notesOfStages(this.steps.map(({ report }) => report), true);
  }

  async wholeHash(): Promise<string> {
    await this.run.ended;
    return this.run.result!.about.hash;
  }

  /** Fills all of `into` unless the output ends there, as a cached result does: a module may judge its input by its first read. */
  read(offset: number, into: Uint8Array): number | Promise<number> {
    const { run } = this;
    if (run.hasFailed) return this.#readUnfinished(offset, into);
    const isThere = !run.isRunning || run.written >= offset + into.length;
    return (isThere ? run.read(offset, into) : undefined) ?? run.more().then(() => this.read(offset, into));
  }

  #readUnfinished(offset: number, into: Uint8Array): number {
    const count = this.run.unfinished?.read(offset, into) ?? 0;
    const { thrown } = this.run.failure!;
    // Where a time limit has cut the output is a matter of chance.
    if (count === into.length || count > 0 && thrown instanceof ModuleFailure) return count;
    throw thrown;
  }

  /** A stage that is cancelled never verifies its inputs, so its reader does. */
  async verify(): Promise<void> {
    const { run, run: { inputs } } = this;
    if (!inputs) {
      await run.ended;
      if (run.failure && !run.unfinished) throw run.failure.thrown;
      return;
    }
    inputs.hold();
    try {
      await inputs.verify();
    } finally {
      inputs.release();
    }
  }

  close(): void {
    this.run.release(this.user);
  }
}

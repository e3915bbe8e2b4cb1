import { type About, fitNotes, type Result } from "../cache/mod.ts";
import { readersOf } from "./inputs/readers.ts";
import { NineError } from "../../os/mod.ts";
import { onAbort } from "../../lib/async/or_aborted.ts";
import { type Input, UNWANTED } from "./inputs/input.ts";
import { versionOf } from "./key.ts";
import { notesOfStages } from "./runs/stage_notes.ts";
import type { SharedRun } from "./runs/shared_run.ts";

/** One module's part in a result. */
export interface StageReport {
  readonly name: string;
  readonly version: string;
  /** SHA-256 of the module. */
  readonly module: string;
  readonly args: readonly string[];
  /** Where the result came from. */
  from: "cache" | "run" | "running" | "waiting";
  key: string;
  about?: About;
  /** See `About`. It is for a stage that has no result. */
  firstNotes?: string;
}

export interface InputReport {
  readonly path: string;
  readonly hash: string;
  /** The hash is not of the contents, which were not read whole. */
  readonly stamped?: true;
  readonly size: number;
  readonly version: number;
}

/**
 * One evaluation of a pipeline for an open of its output. Its inputs are pinned, so all reads are consistent.
 * Each holder must release it.
 */
export class Evaluation {
  inputs: readonly InputReport[];
  /** The nodes that were asked, and gave no result. */
  readonly declined: { node: string; reason: string }[] = [];
  /** Seconds since 1970 of the last change of what it depends on. */
  mtimeSec: number;
  /** The read bits that all its inputs have, and that the directories above those leave. */
  readers: number;
  readonly #hasUnrepeatableInput: boolean;
  readonly #inputNotes: readonly string[];
  #result: Result | undefined;
  #failure: { readonly thrown: unknown } | undefined;
  /** The run that is under way for it; held. */
  #run: SharedRun | undefined;
  /** Its output is the whole pipeline's output, and can be read as it comes. */
  #isLast = false;
  #isWanted = true;
  #waiting: PromiseWithResolvers<void> | undefined;

  /** `user` is who asks. */
  constructor(
    readonly path: string,
    readonly user: string,
    inputs: readonly Input[],
    readonly stages: readonly StageReport[],
    leftOut: readonly string[] = [],
  ) {
    this.inputs = inputs.map(reportOf);
    this.readers = readersOf(inputs);
    this.mtimeSec = inputs.reduce((latest, { mtimeSec }) => Math.max(latest, mtimeSec), 0);
    this.#hasUnrepeatableInput = inputs.some(({ isUnrepeatable }) => isUnrepeatable);
    this.#inputNotes = fitNotes([...leftOut, ...new Set(inputs.flatMap(({ notes }) => notes ?? []))]);
  }

  /** Lines `MODULE: NOTE` from the standard error of the modules that have ended, those of computed inputs first. */
  get notes(): string[] {
    return [...this.#inputNotes, ...notesOfStages(this.stages)];
  }

  /** Whether a module, here or for an input, has asked for the date or for secure random bytes. */
  get isUnrepeatable(): boolean {
    return this.#hasUnrepeatableInput || this.stages.some(({ about }) => about?.asked !== undefined);
  }

  /** False when nobody wants the result any more. */
  get isWanted(): boolean {
    return this.#isWanted;
  }

  /** The exact length, once it is known. */
  get size(): number | undefined {
    return this.#result?.size;
  }

  /** 0 until the length is known. */
  get version(): number {
    return this.#result ? versionOf(this.#result.about.hash) : 0;
  }

  get isEnded(): boolean {
    return this.#result !== undefined || this.#failure !== undefined;
  }

  release(): void {
    this.#isWanted = false;
    this.#result?.release();
    this.fail(UNWANTED);
  }

  /** Switches to the run of the next step. */
  follow(run: SharedRun, isLast: boolean): void {
    run.hold(this.user);
    this.#leaveRun();
    if (!this.isWanted) return run.release(this.user);
    this.#run = run;
    this.#isLast = isLast;
    if (isLast) this.#wake();
  }

  succeed(result: Result): void {
    if (!this.isWanted) return;
    result.hold();
    this.#result = result;
    if (result.about.node) Object.assign(this.stages.at(-1)!, { about: result.about, key: result.key });
    this.#leaveRun();
    this.#wake();
  }

  fail(thrown: unknown): void {
    this.#failure ??= { thrown };
    this.#leaveRun();
    this.#wake();
  }

  #leaveRun(): void {
    this.#run?.release(this.user);
    this.#run = undefined;
  }

  #wake(): void {
    this.#waiting?.resolve();
    this.#waiting = undefined;
  }

  /** Resolves at the next change of state. */
  #change(): Promise<void> {
    return (this.#waiting ??= Promise.withResolvers()).promise;
  }

  /**
   * The result; rejects with why there is none, or EINTR once the signal is aborted. It is held as long as the evaluation
   * is.
   */
  async result(signal?: AbortSignal): Promise<Result> {
    while (!this.#result) {
      if (this.#failure) throw this.#failure.thrown;
      await (signal ? this.#unlessAborted(this.#change(), signal) : this.#change());
    }
    return this.#result;
  }

  /** Waits for `change`, or rejects when the signal is aborted. */
  async #unlessAborted(change: Promise<void>, signal: AbortSignal): Promise<void> {
    const { promise: aborted, reject } = Promise.withResolvers<never>();
    const giveUp = () => reject(new NineError("EINTR", `The read of ${this.path} was cancelled`));
    using _listener = onAbort(signal, giveUp);
    await Promise.race([change, aborted]);
  }

  /** Fills `into` from `offset` on, at once where the bytes are there; 0 at the end. */
  read(offset: number, into: Uint8Array, signal: AbortSignal): number | Promise<Uint8Array> {
    const now = this.#readNow(offset, into);
    return now ?? this.#readLater(offset, into.byteLength, signal);
  }

  #readNow(offset: number, into: Uint8Array): number | undefined {
    if (this.#result) return this.#result.read(offset, into);
    if (this.#failure) throw this.#failure.thrown;
    return this.#readableRun?.read(offset, into);
  }

  /** A run's failure reaches the reader by `fail`, with the name of the input. */
  get #readableRun(): SharedRun | undefined {
    return this.#isLast && !this.#run?.hasFailed ? this.#run : undefined;
  }

  async #readLater(offset: number, length: number, signal: AbortSignal): Promise<Uint8Array> {
    const into = new Uint8Array(length);
    for (;;) {
      const count = this.#readNow(offset, into);
      if (count !== undefined) return into.subarray(0, count);
      await this.#unlessAborted(this.#readableRun?.more() ?? this.#change(), signal);
    }
  }
}

export function reportOf({ path, hash, isStamped, size, version }: Input): InputReport {
  return { path, hash, ...(isStamped && { stamped: true as const }), size, version };
}

import { hash as hashOf } from "node:crypto";
import type { RequestContext } from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { type About, notesOf, Result } from "../../cache/mod.ts";
import type { RunRequest, RunResult } from "../../engine/mod.ts";
import { Blocked } from "../../library/mod.ts";
import { type Build, keyInBuild } from "../builds.ts";
import { type Input, resultInput } from "../inputs/input.ts";
import { standardInput } from "../inputs/standard_input.ts";
import { furtherOf } from "./labels.ts";
import { costsOf, type ModuleOptions, requestOf } from "./run_module.ts";
import { findCached, keyOfStep } from "./stage_keys.ts";
import { INLINE_BYTES_MAX } from "./stage_notes.ts";
import type { Step } from "./steps.ts";

/** A run with more input takes much longer than its message to the sandbox, and so gains nothing by sharing that. */
export const SMALL_INPUT_BYTES_MAX = 128 * 1024;

export interface JointTerms {
  /** The pipeline's further inputs, which are in memory. */
  readonly further: readonly Input[];
  readonly call: RequestContext;
  readonly build: Build | undefined;
  /** How many requests may be with the engine at once. */
  readonly jobs: number;
}

/** One output. `run` fills in the reports of its steps. */
export interface JointOutput {
  readonly steps: readonly Step[];
  /** In memory. */
  readonly input: Input;
}

/** An output that is "alone" needs an evaluation of its own, which gives the reason if it has failed. */
export type JointOutcome = Result | "alone";

type Run = NonNullable<RunRequest["more"]>[number] & { readonly key: string };

/**
 * Computes small outputs of one pipeline in groups. A group sends one request to the engine for each stage, in which each run
 * has a fresh sandbox. Its results share one file of the cache. While one group is at a stage, the next can be at the stage before.
 */
export class JointRuns {
  readonly #turns: Serial[] = [];
  /** By key. Equal inputs have one run, so that they get the same secure random bytes. */
  readonly #outcomes = new Map<string, JointOutcome>();
  #extraRequests = 0;

  constructor(readonly options: ModuleOptions, readonly terms: JointTerms) {}

  async run(outputs: readonly JointOutput[]): Promise<JointOutcome[]> {
    const made: Result[] = [];
    try {
      return await this.#run(outputs, made);
    } finally {
      // Also if the build is interrupted, so that the next one resumes.
      const kept = made.filter(({ about }) => !about.asked || this.terms.build);
      this.options.cache.putAll(kept, this.terms.call.user.name);
    }
  }

  async #run(outputs: readonly JointOutput[], made: Result[]): Promise<JointOutcome[]> {
    const slice = new Slice();
    const states: { step: number; last: JointOutcome | undefined }[] = [];
    for (const output of outputs) {
      states.push(await this.#fromCache(output));
      await slice.yieldIfDue();
    }
    for (let step = 0; step < outputs[0].steps.length; step++) {
      const keys = new Map<number, string>();
      const runs = new Map<string, Run>();
      for (const [i, state] of states.entries()) {
        if (state.step > step || typeof state.last === "string") continue;
        const { steps, input } = outputs[i];
        const run = await this.#runOf(steps[step], state.last ? resultInput(state.last, "", input) : input);
        if (run) {
          keys.set(i, run.key);
          runs.set(run.key, run);
        } else state.last = "alone";
        await slice.yieldIfDue();
      }
      // A second request for the same module would cost the start of another Worker or process.
      await (this.#turns[step] ??= new Serial()).run(() =>
        this.#send(
          outputs[0].steps[step],
          [...runs.values()].filter(({ key }) => !this.#outcomes.has(key)),
          made,
        )
      );
      for (const [i, key] of keys) {
        const last = states[i].last = this.#outcomes.get(key)!;
        if (typeof last === "string") continue;
        Object.assign(outputs[i].steps[step].report, { from: "run", key: last.key, about: last.about });
      }
    }
    return states.map(({ last }) => last!);
  }

  /** The first step that has to run, and the result before it. */
  async #fromCache({ steps, input }: JointOutput): Promise<{ step: number; last: JointOutcome | undefined }> {
    const { cache, library } = this.options;
    const { step, key } = findCached(cache, steps, [input, ...this.terms.further], this.terms.build);
    if (step === 0) return { step, last: undefined };
    const result = await cache.get(key);
    result?.release();
    if (!result?.bytes) return { step, last: "alone" };
    if (step === steps.length) { for (const { module } of steps) library.health(module.name).stats.cached++; }
    return { step, last: result };
  }

  /** Undefined if the input is not small, or the run is blocked after its failures. */
  async #runOf(step: Step, input: Input): Promise<Run | undefined> {
    const { module } = step;
    const inputs = [...furtherOf(step, this.terms.further), input];
    if (inputs.reduce((sum, { size }) => sum + size, 0) > SMALL_INPUT_BYTES_MAX) return undefined;
    const key = keyOfStep(step, inputs);
    try {
      this.options.library.health(module.name).check(module.hash, this.terms.call.user.name, key);
    } catch (thrown) {
      if (thrown instanceof Blocked) return undefined;
      throw thrown;
    }
    const { bytes, env = [] } = await standardInput(inputs, module.manifest, false);
    return { key, stdin: bytes!, seed: Uint8Array.fromHex(key), env: [...step.env ?? [], ...env] };
  }

  async #send(step: Step, runs: readonly Run[], made: Result[]): Promise<void> {
    if (runs.length === 0) return;
    const rest = runs.slice(await this.#request(step, runs, made));
    // The runs were too long for one turn, so they are worth several cores.
    if (rest.length < 2 || this.#extraRequests + 1 >= this.terms.jobs) {
      return await this.#send(step, rest, made);
    }
    const half = rest.length >> 1;
    this.#extraRequests++;
    await Promise.all([
      this.#send(step, rest.slice(0, half), made),
      this.#send(step, rest.slice(half), made).finally(() => this.#extraRequests--),
    ]);
  }

  /** Returns how many of the runs have an outcome now. */
  async #request(step: Step, runs: readonly Run[], made: Result[]): Promise<number> {
    const { call, build } = this.terms;
    const request = requestOf(step, call, build);
    const [{ stdin, seed, env }, ...more] = runs;
    // Without an engine, each output tells why.
    const runner = await Promise.try(this.options.runner).catch(() => undefined);
    const first = await runner?.run({
      ...request,
      limits: { ...request.limits, outputBytes: Math.min(request.limits.outputBytes, INLINE_BYTES_MAX) },
      stdin: { kind: "bytes", bytes: stdin },
      seed,
      env,
      more: more.map(({ stdin, seed, env }) => ({ stdin, seed, env })),
      output: { inlineBytesMax: INLINE_BYTES_MAX, spool: this.options.cache.spool(call.user.name).path },
    });
    call.signal.throwIfAborted();
    const results = first && !first.failure ? [first, ...first.more ?? []] : [];
    for (const [i, ran] of results.entries()) {
      const result = this.#resultOf(step, runs[i].key, ran);
      this.#outcomes.set(runs[i].key, result);
      made.push(result);
    }
    if (results.length > 0 && !first!.hasNextFailed) return results.length;
    // A failure is rarely the only one, and each costs a second run. So the rest of them go alone at once.
    for (const { key } of runs.slice(results.length)) this.#outcomes.set(key, "alone");
    return runs.length;
  }

  #resultOf({ module }: Step, key: string, ran: RunResult): Result {
    const { call, build } = this.terms;
    const { asked, output } = ran;
    if (output.kind !== "bytes") throw new Error("A joint run has spooled its output");
    const notes = notesOf(ran.stderr);
    const about: About = { ...costsOf(ran), hash: hashOf("sha256", output.bytes), size: output.bytes.length };
    if (notes !== "") about.notes = notes;
    if (asked) about.asked = asked;
    if (!ran.hasReadAll) about.hasStoppedEarly = true;
    this.options.library.health(module.name).ended(about, module.hash, call.user.name, key);
    return new Result(asked && build ? keyInBuild(key, build) : key, about, "", output.bytes);
  }
}

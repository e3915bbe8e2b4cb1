import { createHash } from "node:crypto";
import {
  errnoOf,
  type FileServer,
  type MaybePromise,
  NineError,
  reasonOf,
  type RequestContext,
  then,
  type User,
} from "../../9p/mod.ts";
import { type About, notesOf, Result, type ResultCache, sealOf, type Spool } from "../cache/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import type { FailureReason, Preopen, RunRequest, RunResult } from "../engine/mod.ts";
import type { Library, Module } from "../library/mod.ts";
import { runLimits } from "../manifest/mod.ts";
import { Job } from "./remote/job.ts";
import type { RemoteRuns } from "./remote/remote_runs.ts";
import { culpritOf, missingGrantHint, ModuleFailure } from "./runs/module_failure.ts";
import { type RunStage, type Step, stepsOf } from "./runs/steps.ts";
import type { Askers } from "./runs/askers.ts";
import { type Build, Builds, keyInBuild } from "./builds.ts";
import { Evaluation, reportOf } from "./evaluation.ts";
import { type Input, type InputName, Inputs, resultInput } from "./inputs/input.ts";
import { keyOf } from "./key.ts";
import { nameCulprit } from "./name_culprit.ts";
import type { Runner } from "./runs/runner.ts";
import { SharedRun } from "./runs/shared_run.ts";
import { standardInput } from "./inputs/standard_input.ts";
import { furtherOf, isInFolder, ordinaryOf } from "./runs/labels.ts";
import { ShortRuns } from "./runs/short_runs.ts";

/** Outputs up to this size are returned as bytes. Longer ones go to a file, which can be read as it grows. */
const INLINE_BYTES_MAX = 256 * 1024;

export interface ComputeOptions {
  readonly library: Library;
  readonly cache: ResultCache;
  readonly remote?: RemoteRuns;
  /** Started when it is first needed. Rejects with what to do where there is none. */
  readonly runner: () => MaybePromise<Runner>;
  /**
   * The tree behind modules' granted folders. It has no computed files: a module holds a Worker while it
   * reads, and the file might need that Worker.
   */
  readonly granted: FileServer<object, unknown>;
  /** That tree's place of an absolute path, as the user sees it. */
  readonly walk: (path: string, call: RequestContext) => Promise<object>;
}

interface Work {
  readonly step: Step;
  readonly key: string;
  readonly sources: readonly Input[];
  /** The run's own call, as the first user who asked. */
  readonly call: RequestContext;
  /** The users whose queue turn the run takes and who are charged for its failure. */
  readonly askers: Askers;
  /** Where the output goes if it is long. */
  readonly spool: Spool;
  /** Whether it is one of the many runs of `lux9 compute`. */
  readonly isOfBuild: boolean;
  readonly build: Build | undefined;
  onProgress(bytes: number): void;
}

/** The user who asks for an evaluation, and the build that it belongs to. */
interface Asker {
  readonly user: User;
  readonly build: Build | undefined;
}

/** How many steps of a pipeline are cached. */
interface Found {
  /** The first step that is to be run. */
  readonly step: number;
  /** Of the result before it. */
  readonly key: string;
  /** The key of that step's result. */
  readonly next?: string;
}

/**
 * Results of pipelines: from the cache, from a run that is under way, or from one of its own. Modules see nothing but
 * their input, their arguments and what was granted to them; a result is kept under the hash of all of these. A run that has
 * asked for the date or for secure random bytes has seen more, so its result is kept only for its own build.
 */
export class Compute {
  readonly builds: Builds = new Builds();
  readonly #runs = new Map<string, SharedRun>();
  readonly #shortRuns = new ShortRuns();
  readonly #known: ComputeOptions;

  constructor(options: ComputeOptions) {
    this.#known = options;
  }

  /** Runs that are under way and could be shared. */
  get running(): number {
    return this.#runs.size;
  }

  get cache(): ResultCache {
    return this.#known.cache;
  }

  get library(): Library {
    return this.#known.library;
  }

  /**
   * Evaluates a pipeline over inputs that are open, and holds them as long as it reads them. Returns as soon
   * as the work is planned; with `start` false, undefined if anything would have to run. ENOENT for an
   * unknown module, EINVAL for bad arguments.
   */
  evaluate(
    path: string,
    stages: readonly RunStage[],
    inputs: Inputs,
    call: RequestContext,
    start = true,
  ): MaybePromise<Evaluation | undefined> {
    return then(
      stepsOf(this.library, stages, inputs.labels),
      (steps) => this.evaluateSteps(path, steps, inputs, call, start),
    );
  }

  /** Like `evaluate`, with modules that have been found. */
  evaluateSteps(
    path: string,
    steps: readonly Step[],
    inputs: Inputs,
    { user, session }: RequestContext,
    start: boolean,
  ): MaybePromise<Evaluation | undefined> {
    const { cache, remote } = this.#known;
    const build = this.builds.of({ session });
    const asker = { user, build };
    const found = this.#find(steps, inputs.list, build);
    const isFound = found.step === steps.length;
    const job = remote && !isFound ? Job.of(steps, inputs.list) : undefined;
    return then(isFound ? cache.get(found.key) : job && cache.get(job.id), (cached) => {
      if (!cached && !start) return undefined;
      const evaluation = new Evaluation(
        path,
        user.name,
        inputs.list,
        steps.map(({ report }) => report),
        inputs.notes,
      );
      if (cached) {
        this.#succeed(evaluation, cached);
        return evaluation;
      }
      inputs.hold();
      const names = ordinaryOf(steps[0], inputs.list);
      const fail = (thrown: unknown) => evaluation.fail(nameCulprit(thrown, names));
      const mayLeave = job && found.step === 0 && (inputs.isSpread || job.isAbsent());
      if (mayLeave || inputs.list.some(({ fetch }) => fetch)) {
        // Releasing the inputs also ends a fetch that nobody waits for.
        evaluation.result().catch(() => {}).then(() => inputs.release());
        const runHere = () => this.#fetchAndGo(evaluation, steps, inputs, asker);
        (mayLeave ? remote!.run(job, evaluation, runHere) : runHere()).catch(fail);
      } else {
        // A damaged result is gone by now.
        this.#go(evaluation, steps, inputs, isFound ? this.#find(steps, inputs.list, build) : found, asker)
          .catch(
            fail,
          );
      }
      return evaluation;
    });
  }

  /** The metadata of the result, if it is cached. */
  peek(steps: readonly Step[], inputs: readonly InputName[]): About | undefined {
    if (this.#find(steps, inputs, undefined).step === steps.length) return steps.at(-1)!.report.about;
    const job = Job.of(steps, inputs);
    return job && this.cache.peek(job.id);
  }

  #succeed(evaluation: Evaluation, cached: Result): void {
    for (const stage of evaluation.stages) {
      stage.from = "cache";
      this.library.health(stage.name).stats.cached++;
    }
    evaluation.succeed(cached);
    cached.release();
  }

  async #fetchAndGo(
    evaluation: Evaluation,
    steps: readonly Step[],
    inputs: Inputs,
    asker: Asker,
  ): Promise<void> {
    for (const { fetch } of inputs.list) if (fetch && evaluation.isWanted) await fetch();
    evaluation.inputs = inputs.list.map(reportOf);
    const { step, key } = this.#find(steps, inputs.list, asker.build);
    const cached = step === steps.length ? await this.#known.cache.get(key) : undefined;
    if (cached) return this.#succeed(evaluation, cached);
    if (!evaluation.isWanted) return;
    inputs.hold();
    await this.#go(evaluation, steps, inputs, this.#find(steps, inputs.list, asker.build), asker);
  }

  #find(steps: readonly Step[], inputs: readonly InputName[], build: Build | undefined): Found {
    let ordinary = ordinaryOf(steps[0], inputs);
    let key = "";
    for (const [i, step] of steps.entries()) {
      const { module, report } = step;
      if (module.grants.length > 0) return { step: i, key };
      const next = keyOfStep(step, [...furtherOf(step, inputs), ...ordinary]);
      const { cache } = this.#known;
      const kept = build && module.hasRealClock && !cache.peek(next) ? keyInBuild(next, build) : next;
      const about = cache.peek(kept);
      if (!about) return { step: i, key, next };
      key = kept;
      ordinary = [about];
      report.from = "cache";
      report.key = key;
      report.about = about;
    }
    return { step: steps.length, key };
  }

  /** Runs the steps that are not cached, in order, and releases the inputs. */
  async #go(
    evaluation: Evaluation,
    steps: readonly Step[],
    inputs: Inputs,
    found: Found,
    asker: Asker,
  ): Promise<void> {
    const { user, build } = asker;
    /** False after another request's run of this step has turned out to be of no use to this one. */
    let mayJoin = true;
    let sources: Inputs | undefined = inputs;
    let { step } = found;
    // Any stage may read further inputs, so they stay open to the end.
    const hasFurther = steps[0].labels.using.length > 0;
    if (hasFurther) inputs.hold();
    try {
      const last = step > 0 ? await this.#known.cache.get(found.key) : undefined;
      if (last) {
        sources = outputOf(last, steps[step - 1].module.name);
        last.release();
        inputs.release();
      } else if (step > 0) {
        // It was damaged: from the start.
        step = 0;
        found = { step, key: "" };
      }
      for (;;) {
        const selection = hasFurther ? withFurther(steps[step], sources, inputs) : undefined;
        const run = this.#run(
          steps[step],
          selection ?? sources,
          { ...asker, isOfBuild: inputs.isSpread, mayJoin },
          step === found.step ? found.next : undefined,
        );
        selection?.release();
        // Its bytes may be another request's secret, which shows only at its end.
        const isInDoubt = steps[step].report.from === "running" && steps[step].module.hasRealClock === true;
        const isOwn = run.askers.first === user.name && !isInDoubt;
        // The run holds the inputs, and the evaluation holds the run.
        if (isOwn) {
          sources.release();
          sources = undefined;
        }
        evaluation.follow(run, step === steps.length - 1 && !isInDoubt);
        await run.ended;
        // A run that was refused to another user is retried as this user.
        if (sources && run.isRefused && evaluation.isWanted) continue;
        const result = run.result!;
        const isOfSameBuild = build && result?.key === keyInBuild(steps[step].report.key, build);
        mayJoin = !(isInDoubt && result?.about.asked && !isOfSameBuild);
        if (sources && !mayJoin && evaluation.isWanted) continue;
        sources?.release();
        sources = undefined;
        steps[step].report.about = result.about;
        steps[step].report.key = result.key;
        if (!evaluation.isWanted) return;
        if (++step === steps.length) return evaluation.succeed(result);
        sources = outputOf(result, steps[step - 1].module.name);
      }
    } finally {
      if (hasFurther) inputs.release();
      sources?.release();
    }
  }

  /** The run for one step, maybe one that is under way already. */
  #run(
    step: Step,
    sources: Inputs,
    { user, build, isOfBuild, mayJoin }: Asker & { readonly isOfBuild: boolean; readonly mayJoin: boolean },
    key = keyOfStep(step, sources.list),
  ): SharedRun {
    const { module, report } = step;
    report.key = key;
    // A module with grants may depend on any granted file, so its result is neither cached nor shared.
    const isKept = module.grants.length === 0 && mayJoin;
    const before = isKept ? this.#runs.get(key) : undefined;
    if (before && !before.isAborted) {
      report.from = "running";
      return before;
    }
    report.from = "run";
    const spool = this.#known.cache.spool(user.name, besideBytesOf(sources.list));
    sources.hold();
    const run = new SharedRun(spool, async (signal, askers, onProgress) => {
      try {
        const call: RequestContext = { user, signal };
        const work: Work = {
          step,
          key,
          sources: sources.list,
          call,
          askers,
          spool,
          isOfBuild,
          build,
          onProgress,
        };
        return await this.#runModule(work);
      } catch (thrown) {
        spool.discard();
        throw thrown;
      } finally {
        sources.release();
      }
    });
    if (isKept) {
      this.#runs.set(key, run);
      run.ended.finally(() => {
        if (this.#runs.get(key) === run) this.#runs.delete(key);
      });
    }
    return run;
  }

  async #runModule(
    { step, key, sources, call, askers, spool, isOfBuild, build, onProgress }: Work,
  ): Promise<Result> {
    const { module, argv, tree } = step;
    const { library, cache, granted } = this.#known;
    const health = library.health(module.name);
    health.check(module.hash, call.user.name, key);
    // At once, so that a short input is pinned from here on.
    const input = standardInput(sources, module.manifest, tree !== undefined);
    const { size, bytes, read, env } = input instanceof Promise ? await input : input;
    const starting = this.#known.runner();
    const runner = starting instanceof Promise ? await starting : starting;
    const preopens: Preopen[] = [];
    const limits = runLimits(module.manifest.limits);
    const outputBytes = Math.min(limits.outputBytes, tree?.listedBytes ?? tree?.bytesMax ?? Infinity);
    let ran: RunResult;
    try {
      if (module.grants.length > 0) await this.#preopen(module, preopens, call);
      const request: RunRequest = {
        module: { hash: module.hash, path: module.path },
        args: [module.name, ...argv],
        env: step.env ? [...step.env, ...env ?? []] : env,
        limits: { ...limits, outputBytes },
        isSeekable: tree !== undefined,
        seed: Uint8Array.fromHex(key),
        date: module.hasRealClock && (build?.dateMs ?? Date.now()),
        stdin: bytes ? { kind: "bytes", bytes } : { kind: "stream", size, read },
        preopens,
        output: { inlineBytesMax: INLINE_BYTES_MAX, spool: spool.path, onProgress },
        caller: call.user.name,
        sharers: askers,
        signal: call.signal,
      };
      ran = await (isOfBuild ? this.#shortRuns.run(runner, request) : runner.run(request));
    } finally {
      for (const { root } of preopens) granted.drop?.(root as object);
    }
    const { failure, fuel: used, wallUs, memoryBytes } = ran;
    const costs = { fuel: Number(used), wallUs, memoryBytes };
    // So far the spool has counted only the progress that the run reported.
    if (ran.output.kind === "file") spool.grow(ran.output.length);
    if (spool.refusal) {
      throw new NineError(spool.refusal.errno, `The translator ${module.name}: ${spool.refusal.message}`);
    }
    const written = ran.output.kind === "file" ? ran.output.length : ran.output.bytes.byteLength;
    const listed = tree?.listedBytes;
    if (listed === outputBytes && (failure ? failure.reason === "output" : written !== listed)) {
      const reason = `The translator ${module.name} listed ${listed} bytes, and wrote ${
        failure ? "more" : written
      }`;
      health.ended({ ...costs, reason }, module.hash, askers.answerable, key);
      throw new NineError("EIO", reason);
    }
    if (failure) {
      const reason = `The translator ${module.name}${missingGrantHint(module)}: ${failure.error.message}`;
      if (!NOT_RUN.has(failure.reason)) {
        const fault = FAULTS.get(failure.reason);
        health.ended({ ...costs, reason, ...(fault && { fault }) }, module.hash, askers.answerable, key);
      }
      if (!REPEATABLE.has(failure.reason)) throw new NineError(failure.error.errno, reason);
      // After a trap or an exceeded limit, the last line may be a mere note.
      const further = furtherOf(step, step.labels.using);
      const unseenCount = further.filter(isInFolder).length;
      const culprit = failure.reason === "exit code"
        ? culpritOf(ran.stderr, sources.length - unseenCount, further.length - unseenCount)
        : undefined;
      throw new ModuleFailure(failure.error.errno, reason, culprit);
    }
    try {
      const slice = new Slice();
      for (const source of sources) {
        const waits = source.verify() ?? slice.yieldIfDue();
        if (waits) await waits;
      }
      const seal = sealed(ran.output);
      const notes = notesOf(ran.stderr);
      const about: About = {
        ...costs,
        ...(notes !== "" && { notes }),
        ...(ran.asked && { asked: ran.asked }),
        ...(seal instanceof Promise ? await seal : seal),
      };
      health.ended(costs, module.hash, askers.answerable, key);
      const isKept = module.grants.length === 0 && (!ran.asked || build !== undefined);
      const keptAs = ran.asked && build ? keyInBuild(key, build) : key;
      if (ran.output.kind === "bytes") {
        const { bytes } = ran.output;
        return isKept
          ? cache.putBytes(keptAs, bytes, about, askers.answerable)
          : new Result(key, about, "", bytes);
      }
      return isKept
        ? await cache.putFile(keptAs, spool, about, askers.answerable)
        : cache.passing(key, spool, about);
    } catch (thrown) {
      throw new NineError(errnoOf(thrown), `The result of ${module.name}: ${reasonOf(thrown)}`);
    }
  }

  /** Adds the folders that the module was granted, opened as the user who asks; each is held. */
  async #preopen({ grants }: Module, preopens: Preopen[], call: RequestContext): Promise<void> {
    const { granted: server, walk } = this.#known;
    for (const { read } of grants) {
      const root = await walk(read, call);
      server.hold?.(root);
      preopens.push({ guestPath: read, server, root, writable: false, call });
    }
  }
}

/** Failures that the module is to blame for, and not its input or the node. */
const FAULTS = new Map<FailureReason, "module" | "run">([
  ["invalid module", "module"],
  ["oversized module", "module"],
  ["slow compile", "module"],
  ["link", "module"],
  ["trap", "run"],
  ["fuel", "run"],
  ["deadline", "run"],
  ["memory", "run"],
  ["table", "run"],
  ["stack", "run"],
  ["output", "run"],
]);
const REPEATABLE = new Set<FailureReason>([
  "exit code",
  "trap",
  "fuel",
  "memory",
  "table",
  "stack",
  "output",
]);
/** Failures that say nothing about the module's health. */
const NOT_RUN = new Set(["unavailable", "queue", "quota", "aborted"]);

function keyOfStep({ module, argv, env }: Step, inputs: readonly InputName[]): string {
  return keyOf({ module, argv, env, inputs: inputs.map(({ hash }) => hash) });
}

/** The inputs of a step: its further inputs out of `all`, and then `sources`, which for the first step is `all` too. */
function withFurther(step: Step, sources: Inputs, all: Inputs): Inputs {
  const ordinary = sources === all ? ordinaryOf(step, all.list) : sources.list;
  return Inputs.selected([...furtherOf(step, all.list), ...ordinary], [sources, all]);
}

/** The output of a step as the input of the next one. */
function outputOf(result: Result, name: string): Inputs {
  const inputs = new Inputs();
  inputs.list.push(resultInput(result, `the output of ${name}`, { mtimeSec: 0 }));
  return inputs;
}

/** One result counts once, however often it is named. */
function besideBytesOf(inputs: readonly Input[]): number {
  const bytesOf = new Map(inputs.map(({ hash, besideBytes = 0 }) => [hash, besideBytes]));
  return bytesOf.values().reduce((sum, bytes) => sum + bytes, 0);
}

function sealed(output: RunResult["output"]): MaybePromise<Pick<About, "hash" | "size">> {
  if (output.kind === "file") return sealOf(output.path);
  return { hash: createHash("sha256").update(output.bytes).digest("hex"), size: output.bytes.byteLength };
}

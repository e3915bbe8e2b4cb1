import { hash as hashOf } from "node:crypto";
import {
  errnoOf,
  type FileServer,
  type MaybePromise,
  NineError,
  reasonOf,
  type RequestContext,
  then,
} from "../../../9p/mod.ts";
import {
  type About,
  fitNotes,
  GrowingHash,
  notesOf,
  Result,
  type ResultCache,
  type Spool,
} from "../../cache/mod.ts";
import type { FailureReason, Preopen, RunRequest, RunResult, SoFar } from "../../engine/mod.ts";
import type { Library } from "../../library/mod.ts";
import { runLimits } from "../../manifest/mod.ts";
import { type Build, keyInBuild } from "../builds.ts";
import type { GrowingInput, Inputs } from "../inputs/input.ts";
import { standardInput } from "../inputs/standard_input.ts";
import type { Askers } from "./askers.ts";
import { furtherOf, isInFolder } from "./labels.ts";
import { culpritOf, GUEST_FAILURES, missingGrantHint, ModuleFailure } from "./module_failure.ts";
import { needsSeed } from "./needs_seed.ts";
import type { Runner } from "./runner.ts";
import { Unfinished } from "./shared_run.ts";
import { keyOfStep } from "./stage_keys.ts";
import { INLINE_BYTES_MAX } from "./stage_notes.ts";
import type { Step } from "./steps.ts";

export interface ModuleOptions {
  readonly library: Library;
  readonly cache: ResultCache;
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
  readonly sources: Inputs;
  /** The run's own call, as the first user who asked. */
  readonly call: RequestContext;
  /** The users whose queue turn the run takes and who are charged for its failure. */
  readonly askers: Askers;
  /** Where the output goes if it is long. */
  readonly spool: Spool;
  readonly build: Build | undefined;
  onProgress(bytes: number, soFar: SoFar): void;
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
/** Failures that say nothing about the module's health. */
const NOT_RUN = new Set(["unavailable", "queue", "quota", "aborted"]);

/** Runs one stage, and caches its result. Throws an `Unfinished` if the module fails. */
export async function runModule(options: ModuleOptions, work: Work): Promise<Result> {
  const { step: { module, tree }, key, sources, call, askers, spool, build } = work;
  const { library, cache } = options;
  const { feed } = sources;
  const health = library.health(module.name);
  health.check(module.hash, call.user.name, key);
  using growing = new GrowingHash(spool.path);
  let firstNotes: string | undefined;
  const ran = await execute(options, {
    ...work,
    onProgress(bytes, soFar) {
      firstNotes ??= soFar.stderr && notesOf(soFar.stderr);
      growing.grow(bytes);
      work.onProgress(bytes, soFar);
    },
  });
  const { output } = ran;
  const costs = costsOf(ran);
  const size = output.kind === "file" ? output.length : output.bytes.byteLength;
  // So far the spool has counted only the progress that the run reported.
  if (output.kind === "file") spool.grow(size);
  if (spool.refusal) {
    throw new NineError(spool.refusal.errno, `The translator ${module.name}: ${spool.refusal.message}`);
  }
  const uncached = (about: About) =>
    output.kind === "file" ? cache.passing(key, spool, about) : new Result(key, about, "", output.bytes);
  const failure = failureOf(options, work, ran, size);
  if (failure) {
    const hasOutput = !tree && survivedBy(feed).includes(ran.failure!.reason);
    // After a change of the input, the next stage cannot rely on the output.
    if (!hasOutput || !await sources.verify().then(() => true, () => false)) throw failure;
    throw new Unfinished(failure, uncached({ ...costs, hash: "", size, asked: ran.asked }));
  }
  try {
    await sources.verify();
    const hash = output.kind === "file" ? await growing.finish(size) : hashOf("sha256", output.bytes);
    const cut = feed?.hash === undefined ? feed : undefined;
    const asked = ran.asked ?? cut?.asked;
    const about: About = {
      ...costs,
      ...notesFor(module.name, { notes: notesOf(ran.stderr), firstNotes }, cut),
      ...(cut || !ran.hasReadAll) && { hasStoppedEarly: true },
      ...asked && { asked },
      hash,
      size,
    };
    health.ended(costs, module.hash, askers.answerable, key);
    if (module.grants.length > 0 || cut?.hasGrants || asked && !build) return uncached(about);
    const exact = feed && !cut ? keyOfStep(work.step, [{ hash: feed.hash! }]) : key;
    const keptAs = asked ? keyInBuild(exact, build!) : exact;
    return output.kind === "bytes"
      ? cache.putBytes(keptAs, output.bytes, about, askers.answerable)
      : await cache.putFile(keptAs, spool, about, askers.answerable);
  } catch (thrown) {
    throw new NineError(errnoOf(thrown), `The result of ${module.name}: ${reasonOf(thrown)}`);
  }
}

async function execute(options: ModuleOptions, work: Work): Promise<RunResult> {
  const { step, key, sources, call, askers, spool, build, onProgress } = work;
  const { module, tree } = step;
  const { granted, walk } = options;
  // At once, so that a short input is pinned from here on.
  const coming = sources.feed ? fedInput(step, sources.feed) : wholeInput(step, sources);
  const { env, ...input } = coming instanceof Promise ? await coming : coming;
  const starting = options.runner();
  const runner = starting instanceof Promise ? await starting : starting;
  const preopens: Preopen[] = [];
  try {
    for (const { read } of module.grants) {
      const root = await walk(read, call);
      granted.hold?.(root);
      preopens.push({ guestPath: read, server: granted, root, writable: false, call });
    }
    const request: RunRequest = {
      ...requestOf(step, call, build),
      ...input,
      env: step.env ? [...step.env, ...env ?? []] : env,
      isSeekable: tree !== undefined,
      seed: Uint8Array.fromHex(key),
      preopens,
      output: {
        inlineBytesMax: INLINE_BYTES_MAX,
        spool: spool.path,
        onProgress,
        survives: tree ? [] : survivedBy(sources.feed),
      },
      sharers: askers,
    };
    return await runner.run(request);
  } finally {
    for (const { root } of preopens) granted.drop?.(root as object);
  }
}

/** The part of a request that does not depend on the input. */
export function requestOf(
  step: Step,
  call: RequestContext,
  build: Build | undefined,
): Pick<RunRequest, "module" | "args" | "limits" | "date" | "caller" | "signal"> {
  const { module, argv } = step;
  return {
    module: { hash: module.hash, path: module.path },
    args: [module.name, ...argv],
    limits: { ...runLimits(module.manifest.limits), outputBytes: outputBytesOf(step) },
    date: module.hasRealClock && (build?.dateMs ?? Date.now()),
    caller: call.user.name,
    signal: call.signal,
  };
}

type RunInput = Pick<RunRequest, "stdin" | "env" | "lateSeed">;

function wholeInput({ module, tree }: Step, { list }: Inputs): MaybePromise<RunInput> {
  return then(standardInput(list, module.manifest, tree !== undefined), ({ size, bytes, read, env }) => ({
    stdin: bytes ? { kind: "bytes", bytes } : { kind: "stream", size, read },
    env,
  }));
}

/** The seed is that of a run on the whole input, so a module that draws random numbers waits for the previous stage. */
function fedInput(step: Step, feed: GrowingInput): RunInput {
  const lateSeed = async () => Uint8Array.fromHex(keyOfStep(step, [{ hash: await feed.wholeHash() }]));
  return {
    stdin: { kind: "stream", isFed: true, read: (offset, into) => feed.read(offset, into) },
    ...needsSeed(step.module, step.argv) && { lateSeed },
  };
}

/** The failures after which the next stage may read the output so far. A fed stage passes on the failure of the one before. */
function survivedBy(feed: GrowingInput | undefined): readonly FailureReason[] {
  return feed ? [...GUEST_FAILURES, "input"] : GUEST_FAILURES;
}

/** The error for the readers of a run that has failed. It records the failure in the module's health. */
function failureOf(
  { library }: ModuleOptions,
  { step, key, sources, askers }: Work,
  ran: RunResult,
  written: number,
): unknown {
  const { module, tree } = step;
  const { failure } = ran;
  const record = (reason: string, fault?: "module" | "run") =>
    library.health(module.name).ended(
      { ...costsOf(ran), reason, fault },
      module.hash,
      askers.answerable,
      key,
    );
  const listed = tree?.listedBytes;
  if (listed === outputBytesOf(step) && (failure ? failure.reason === "output" : written !== listed)) {
    const reason = `The translator ${module.name} listed ${listed} bytes, and wrote ${
      failure ? "more" : written
    }`;
    record(reason);
    return new NineError("EIO", reason);
  }
  if (!failure) return undefined;
  if (failure.reason === "input" && sources.feed?.failure) return sources.feed.failure;
  const reason = `The translator ${module.name}${missingGrantHint(module)}: ${failure.error.message}`;
  if (!NOT_RUN.has(failure.reason)) record(reason, FAULTS.get(failure.reason));
  const isRepeatable = failure.reason !== "deadline" && GUEST_FAILURES.includes(failure.reason);
  if (!isRepeatable) return new NineError(failure.error.errno, reason);
  // After a trap or an exceeded limit, the last line may be a mere note.
  const further = furtherOf(step, step.labels.using);
  const unseenCount = further.filter(isInFolder).length;
  const culprit = failure.reason === "exit code"
    ? culpritOf(ran.stderr, sources.list.length - unseenCount, further.length - unseenCount)
    : undefined;
  return new ModuleFailure(failure.error.errno, reason, culprit);
}

/** A result behind cancelled stages keeps their notes, as they leave no results of their own. */
function notesFor(
  name: string,
  own: Pick<About, "notes" | "firstNotes">,
  cut: GrowingInput | undefined,
): Pick<About, "notes" | "firstNotes" | "hasAllNotes"> {
  const [notes, firstNotes] = [own.notes, own.firstNotes].map((text) => {
    if (!cut) return text;
    const lines = text ? text.split("\n").map((line) => `${name}: ${line}`) : [];
    return fitNotes([...cut.notes, ...lines]).join("\n");
  });
  return { ...notes && { notes }, ...firstNotes && { firstNotes }, ...cut && { hasAllNotes: true } };
}

function outputBytesOf({ module, tree }: Step): number {
  return Math.min(module.manifest.limits.output, tree?.listedBytes ?? tree?.bytesMax ?? Infinity);
}

export function costsOf(
  { fuel, wallUs, memoryBytes }: RunResult,
): Pick<About, "fuel" | "wallUs" | "memoryBytes"> {
  return { fuel: Number(fuel), wallUs, memoryBytes };
}

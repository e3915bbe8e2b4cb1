import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { basename, join } from "node:path";
import {
  failedResult,
  failure,
  type RunRequest,
  type RunResult,
  type Stdin,
  type WasmEngine,
} from "../../../translators/engine/mod.ts";
import { hasRealClock } from "../../../translators/library/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { furtherOf } from "../../../translators/compute/runs/labels.ts";
import { GUEST_FAILURES } from "../../../translators/compute/runs/module_failure.ts";
import {
  type FurtherFile,
  labelled,
  type LabelledStep,
  withFurther,
} from "../../../translators/compute/runs/without_node.ts";
import { runLimits } from "../../../translators/manifest/mod.ts";
import { argvOf, type Stage } from "../../../translators/pipeline/mod.ts";
import { BYTES_MAX } from "./further_inputs.ts";
import { GrowingFile } from "./growing_file.ts";
import { isScriptFile, type ModuleFiles } from "./module_files.ts";
import { asInstalled, asOnNode, type LocalStage } from "./as_on_node.ts";

/** The longest that the engine lets anything run, ms. */
export const TIME_MS_MAX = 24 * 3_600_000;
const PIECE_BYTES = 256 * 1024;

export interface Step {
  readonly module: ModuleFiles;
  /** Without the name in front. */
  readonly argv: readonly string[];
}

/** The stage with the arguments that its module takes. EINVAL. */
export function stepOf(stage: Stage, module: ModuleFiles): Step {
  return { module, argv: argvOf(stage, module.manifest) };
}

/** A run of one module as a command line has it: no files, and the limits of its manifest. Without `timeMs`, its time begins anew with each piece of input. */
export function requestOf(
  { module, argv }: Step,
  { stdin, output, timeMs, signal }: {
    readonly stdin: Stdin;
    readonly output: RunRequest["output"];
    readonly timeMs?: number;
    readonly signal?: AbortSignal;
  },
): RunRequest {
  return {
    module: isScriptFile(module.path)
      ? { hash: module.hash, bytes: module.bytes }
      : { hash: module.hash, path: module.path },
    args: [module.name, ...argv],
    limits: {
      ...runLimits(module.manifest.limits),
      wallMs: timeMs ?? TIME_MS_MAX,
      ...timeMs === undefined && { stretchMs: module.manifest.limits.time },
    },
    // For test cases, and for a stream whose end is not in sight.
    seed: createHash("sha256").update(JSON.stringify(["lux9 run", module.hash, ...argv])).digest(),
    // The input may be a stream that goes on for days.
    date: hasRealClock(module.bytes, module.manifest) ? "live" : undefined,
    stdin,
    output,
    caller: "run",
    ...(signal ? { signal } : {}),
  };
}

export interface PipelineOptions extends Pick<LocalStage, "file" | "willEnd"> {
  readonly engine: WasmEngine;
  readonly stdin: Stdin;
  readonly further: readonly FurtherFile[];
  /** Receives the output as it comes. An exception ends the pipeline. */
  write(bytes: Uint8Array): Promise<void>;
  onOtherSeed(step: Step): void;
  /** Holds the output of the modules until it is read. */
  readonly folder: string;
  readonly timeMs?: number;
  readonly signal: AbortSignal;
}

export interface StepResult {
  readonly step: Step;
  readonly result: RunResult;
  /** A later step has succeeded without reading up to a failure, so this step's does not count. How far it came is a matter of timing. */
  readonly isMoot: boolean;
}

/**
 * Runs all steps at once, each in its own Worker, reading the output of the step before. Returns the result of each. A
 * step that exits early stops the earlier ones, as in a shell's pipe.
 */
export async function runPipeline(steps: readonly Step[], options: PipelineOptions): Promise<StepResult[]> {
  const { further, file } = options;
  const onNode = labelled(steps.map(asInstalled), further, file === undefined ? [] : [basename(file)]);
  const files = steps.map((_, i) => new GrowingFile(join(options.folder, `output.${i}`)));
  const aborters = steps.map(() => new AbortController());
  const abortBefore = (i: number) => aborters.slice(0, i).forEach((aborter) => aborter.abort());
  const abortAll = () => abortBefore(steps.length);
  if (options.signal.aborted) abortAll();
  options.signal.addEventListener("abort", abortAll, { once: true });
  try {
    const runs = steps.map(async (step, i): Promise<RunResult> => {
      const before = files[i - 1];
      const request = requestOf(step, {
        stdin: before ? { kind: "stream", read: (offset, into) => before.read(offset, into) } : options.stdin,
        // All of it goes through the file, so that its first byte is there before the last is computed.
        output: {
          inlineBytesMax: 0,
          spool: files[i].path,
          onProgress: (bytes) => files[i].grew(bytes),
          // jq answers the good rows and then fails for the bad ones. An earlier stage may fail behind all that the next one reads.
          survives: i === steps.length - 1 ? ["exit code"] : [...GUEST_FAILURES, "input"],
        },
        timeMs: options.timeMs,
        signal: aborters[i].signal,
      });
      const result = furtherOf(onNode[i], further).length > 0
        ? await runWithFurther(options, onNode[i], request)
        : await options.engine.run(asOnNode(request, {
          ...step,
          file,
          isFirst: i === 0,
          willEnd: options.willEnd,
          onOtherSeed: () => options.onOtherSeed(step),
        }));
      if (result.output.kind === "file") files[i].grew(result.output.length);
      if (result.failure) files[i].fail(result.failure.error);
      else files[i].end();
      abortBefore(i);
      return result;
    });
    try {
      await drain(files[files.length - 1], options.write);
    } catch (thrown) {
      // A step's failure is in its result; here it is the reader that has gone.
      if (!(thrown instanceof NineError)) {
        abortAll();
        await Promise.all(runs);
        throw thrown;
      }
    }
    const results = await Promise.all(runs);
    const lastSatisfied = results.findLastIndex((result, i) =>
      !result.failure && !files[i - 1]?.hasFailedReader
    );
    return results.map((result, i) => ({ step: steps[i], result, isMoot: i < lastSatisfied }));
  } finally {
    options.signal.removeEventListener("abort", abortAll);
    for (const file of files) file.close();
  }
}

/** The module is told where each of its inputs ends, so its ordinary input is read to the end first. */
async function runWithFurther(
  { engine, further }: PipelineOptions,
  step: LabelledStep,
  request: RunRequest,
): Promise<RunResult> {
  const { stdin, signal } = request;
  const pieces: Uint8Array[] = stdin.kind === "bytes" ? [stdin.bytes] : [];
  try {
    for (let size = 0; stdin.kind === "stream";) {
      const piece = new Uint8Array(PIECE_BYTES);
      const count = await orAborted(Promise.resolve(stdin.read(size, piece)), signal!);
      if (count === 0) break;
      if ((size += count) > BYTES_MAX) {
        throw new NineError("EFBIG", `With --using, the input may have at most ${BYTES_MAX} bytes`);
      }
      pieces.push(piece.slice(0, count));
    }
  } catch (thrown) {
    return failedResult(failure(signal!.aborted ? "aborted" : "input", reasonOf(thrown)));
  }
  return await engine.run({ ...request, ...await withFurther(step, further, Buffer.concat(pieces)) });
}

async function drain(file: GrowingFile, write: (bytes: Uint8Array) => Promise<void>): Promise<void> {
  const piece = new Uint8Array(PIECE_BYTES);
  let count: number;
  for (let offset = 0; (count = await file.read(offset, piece)) > 0; offset += count) {
    await write(piece.subarray(0, count));
  }
}

/** The failure to report: the cause, not a consequence of it. */
export function firstFailure(results: readonly StepResult[]): StepResult | undefined {
  const failed = results.filter(({ result, isMoot }) =>
    result.failure && result.failure.reason !== "aborted" && !isMoot
  );
  return failed.find(({ result }) => result.failure!.reason !== "input") ?? failed[0];
}

import { writeAll } from "../../lib/io/write_all.ts";
import type { Command } from "../base/command_line/command.ts";
import { parseDuration } from "../../lib/amounts.ts";
import type { Stdin, WasmEngine } from "../../translators/engine/mod.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { parsePipeline, type Stage, withCommaHint } from "../../translators/pipeline/mod.ts";
import { checkOutputOf } from "../copy/standard_streams.ts";
import { asUsage, Exit } from "../base/exit.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { note, SIGPIPE_EXIT, visible } from "../base/output.ts";
import { standardOutput } from "../base/output_streams.ts";
import { localEngine, seedSecretOf } from "./modules/engine.ts";
import { runFolder } from "./modules/run_folder.ts";
import { readFurther } from "./modules/further_inputs.ts";
import { checkNext } from "./modules/growing_file.ts";
import { findLocal } from "./modules/local_modules.ts";
import { progress } from "../base/terminal/mod.ts";
import {
  firstFailure,
  runPipeline,
  type Step,
  stepOf,
  type StepResult,
  TIME_MS_MAX,
} from "./modules/local_run.ts";
import { notice } from "../../lib/text/notice.ts";

const OTHER_SEED = notice(
  "Its input is a long or slow stream, so any random numbers are the same for all such inputs, unlike on a node. Give it a file if that matters",
);

interface RunOptions {
  home?: string;
  time?: string;
  using?: string[];
}

export function define(command: Command): void {
  command
    .argument(
      "<pipeline>",
      "one or more modules, as gunzip,csv2json,jq:.[0]; a name with a slash is the path of a module, or of a .ts, .js or .py file",
    )
    .argument("[file]", "the input of the first module (default: the standard input)")
    .option(
      "--home <dir>",
      `the data directory whose modules are used ${USUAL_HOME}`,
    )
    .option("--time <amount>", "the time limit of each module, as 10s (default: its manifest's)")
    .option(
      "--using <key=path>",
      "a file or folder as a further input, as in a recipe's using; may be repeated",
      (given: string, earlier: string[] = []) => [...earlier, given],
    )
    .details(`
No node is needed. A name means the module installed in the data directory, else the one that comes with lux9. All modules run
at the same time, each in its own sandbox. The limits of their manifests apply; their time begins anew with each piece of input. They can read no
files, whatever they were granted on the node. Their output passes through the data directory's cache folder, so a long stream
takes disk space, not memory.

Examples:
  lux9 run wc notes.md
  lux9 run csv2json,jq:.[0] < data.csv
  lux9 run 'grep:pattern=error,head:n=5' app.log
  lux9 run ./my-module/module.wasm:start=10 notes.md
  lux9 run ./clean.py sales.csv
  lux9 run md2html,./page.ts post.md --using layout=layout.njk
  curl -s https://example.org/log.gz | lux9 run gunzip,sha256`)
    .action(run);
}

/** Runs a pipeline from a file or the standard input to the standard output. */
async function run(pipeline: string, file: string | undefined, options: RunOptions): Promise<void> {
  const home = homeOf(options.home);
  const timeMs = timeOf(options.time);
  const stages = asUsage(() => parsePipeline(pipeline, { paths: true }));
  const further = await readFurther(Object.fromEntries((options.using ?? []).map(keyAndPath)));
  await using engine = localEngine(home, stages.length, seedSecretOf(home));
  const steps = await stepsOf(stages, home, engine);
  using input = await openInput(file);
  // The progress line would overwrite the user's typing.
  if (file === undefined && Deno.stdin.isTerminal()) progress.end();
  const { isFile } = await (input?.stat() ?? Deno.stat("/proc/self/fd/0"));
  let willEnd = isFile;
  const aborter = new AbortController();
  const stop = () => aborter.abort();
  Deno.addSignalListener("SIGINT", stop);
  let isReaderGone = false;
  let results: StepResult[];
  try {
    await using folder = await runFolder(home);
    results = await runPipeline(steps, {
      engine,
      stdin: stdinOf(input ?? Deno.stdin, () => willEnd = true),
      further,
      file: input && isFile ? file : undefined,
      willEnd: () => willEnd,
      onOtherSeed: ({ module }) => note(`${module.name}: ${OTHER_SEED}`),
      async write(bytes) {
        progress.end();
        await writeAll(standardOutput, bytes);
      },
      folder: folder.path,
      timeMs,
      signal: aborter.signal,
    });
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.BrokenPipe)) throw thrown;
    isReaderGone = true;
    results = [];
  } finally {
    Deno.removeSignalListener("SIGINT", stop);
  }
  if (isReaderGone) {
    await engine.close();
    Deno.exit(SIGPIPE_EXIT);
  }
  if (aborter.signal.aborted) throw new Exit("interrupted", "");
  const failed = firstFailure(results);
  for (const one of results) sayStderr(one);
  if (failed) throw new Exit("failed", failureText(failed));
}

async function stepsOf(stages: readonly Stage[], home: string, engine: WasmEngine): Promise<Step[]> {
  const modules = await Promise.all(
    stages.map(({ name }, i) =>
      findLocal(name, home, engine).catch((thrown) => Promise.reject(withCommaHint(thrown, stages, i)))
    ),
  );
  return asUsage(() => stages.map((stage, i) => stepOf(stage, modules[i])));
}

function keyAndPath(given: string): [string, string] {
  const [, key, path] = /^([^=]+)=(.+)$/s.exec(given) ?? [];
  if (key === undefined) {
    throw new Exit("usage", `--using ${visible(given)}: write KEY=PATH, as layout=page.html`);
  }
  return [key, path];
}

function timeOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = parseDuration(text);
  if (Number.isNaN(ms) || ms > TIME_MS_MAX) {
    throw new Exit("usage", `--time ${text}: write an amount up to 24h, as 10s or 500ms`);
  }
  return ms;
}

async function openInput(path: string | undefined): Promise<Deno.FsFile | undefined> {
  const isStandard = path === undefined || path === "-";
  try {
    const info = await Deno.stat(isStandard ? "/proc/self/fd/0" : path);
    if (info.isDirectory) {
      throw new NineError("EISDIR", "It is a directory: a module reads one file");
    }
    await checkOutputOf(info);
    return isStandard ? undefined : await Deno.open(path);
  } catch (thrown) {
    throw new Exit("failed", `${isStandard ? "The standard input" : visible(path)}: ${reasonOf(thrown)}`);
  }
}

/** Read once, in order: it may be a pipe. */
function stdinOf(file: Pick<Deno.FsFile, "read">, onEnd: () => void): Stdin {
  let at = 0;
  let isEnded = false;
  return {
    kind: "stream",
    async read(offset, into) {
      checkNext(offset, at);
      // A terminal can give more input after its end of file.
      const count = isEnded ? null : await file.read(into);
      isEnded ||= count === null;
      if (isEnded) onEnd();
      at += count ?? 0;
      return count ?? 0;
    },
  };
}

/** Prints a module's standard error, with its name before each line. */
function sayStderr({ step, result }: StepResult): void {
  const text = new TextDecoder().decode(result.stderr).trimEnd();
  if (text === "") return;
  const prefix = `${step.module.name}: `;
  for (const line of text.split("\n")) note((line.startsWith(prefix) ? "" : prefix) + escapeLines(line));
}

function failureText({ step, result }: StepResult): string {
  const { reason, error } = result.failure!;
  // Its standard error has been printed already.
  if (reason === "exit code") return `${step.module.name} ended with exit code ${result.exitCode}`;
  if (reason === "deadline") return `${step.module.name}: ${error.message}. --time sets another`;
  return reason === "unavailable" ? error.message : `${step.module.name}: ${error.message}`;
}

import { join } from "node:path";
import { FREED_BYTES_MIN, POISON_VARIABLE } from "../../lib/free_now.ts";
import { setTimeout as sleep } from "node:timers/promises";
import { type Case, casesOf } from "./junit.ts";
import type { Job } from "./plan.ts";
import { StuckWatch } from "./stuck_watch.ts";
import type { Tier } from "./tiers.ts";
import { cpuMsOf, endLeftovers, kill, processesWith } from "./surroundings.ts";

/** The result of a job. */
export interface Outcome {
  readonly name: string;
  readonly passed: number;
  /** `NAME: REASON` each. */
  readonly skips: readonly string[];
  readonly failures: readonly string[];
  readonly output: string;
  readonly elapsedMs?: number;
  /** Processor time of the job and of all that it waited for: the same on a busy machine, about. */
  readonly cpuMs?: number;
  readonly wasStopped?: boolean;
}

export interface JobOptions {
  readonly root: string;
  /** A variable by which everything that the job starts can be recognised. */
  readonly mark: { readonly name: string; readonly value: string };
  /** Where the job's temporary files go. */
  readonly temporary: string;
  readonly form: Tier["form"];
  /** Ends the job as one that hangs. */
  readonly signal: AbortSignal;
}

/** How often a running job is looked at. */
const LOOK_MS = 10_000;
/** How long a stopped job has for cleaning up. */
const GRACE_MS = 5000;

/** Runs a job to its end. One that is stuck or stopped is ended with all that it started. */
export async function runJob(
  job: Job,
  { root, mark, temporary, form, signal }: JobOptions,
): Promise<Outcome> {
  const started = Date.now();
  const junit = join(temporary, `${mark.value}.xml`);
  const args = job.files.length > 0
    ? [job.args[0], `--junit-path=${junit}`, ...job.args.slice(1)]
    : [...job.args];
  const times = join(temporary, `${mark.value}.times`);
  // Other people's servers crash in these tests, and their memory dumps would fill the repository's folder.
  const child = new Deno.Command("sh", {
    args: [
      "-c",
      // Only the soft limit: diod exits where it cannot raise it.
      'ulimit -S -c 0; f=$1; shift; "$@"; code=$?; times >"$f"; exit $code',
      "sh",
      times,
      Deno.execPath(),
      ...args,
    ],
    cwd: root,
    // Other programs use the C locale on every machine.
    env: {
      ...placesWithoutHome(root),
      LC_ALL: "C",
      NO_COLOR: "1",
      [POISON_VARIABLE]: Deno.env.get(POISON_VARIABLE) ?? String(FREED_BYTES_MIN),
      TMPDIR: temporary,
      [mark.name]: mark.value,
      LUX9_TEST_FORM: form,
    },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const output: string[] = [];
  const watch = new StuckWatch();
  const stopped = Promise.withResolvers<{ reason: string }>();
  signal.addEventListener("abort", () => stopped.resolve({ reason: "reached the time limit of one job" }));
  const timer = setInterval(async () => {
    const cpuMs = await cpuMsOf(await processesWith(mark.name, mark.value));
    const reason = watch.look({ ms: Date.now() - started, cpuMs, output: output.join("") });
    if (reason !== undefined) stopped.resolve({ reason });
  }, LOOK_MS);
  const ended = Promise.all([child.status, gather(child.stdout, output), gather(child.stderr, output)]);
  const end = await Promise.race([ended.then(([status]) => status), stopped.promise]);
  clearInterval(timer);
  if ("reason" in end) {
    const failures = output.join("").match(/^.+(?= \.\.\. FAILED \()/gm)?.map((name) => name.trim()) ?? [];
    const processes = await processesWith(mark.name, mark.value);
    const cpuMs = await cpuMsOf(processes);
    for (const { command } of processes) output.push(`\nstill running: ${command.slice(-160)}`);
    await endProcesses(mark);
    return {
      name: job.name,
      passed: 0,
      skips: [],
      failures: [...failures, `was ended, as it ${end.reason}`],
      output: output.join(""),
      elapsedMs: Date.now() - started,
      cpuMs,
      wasStopped: true,
    };
  }

  const { code } = end;
  const text = output.join("");
  const xml = await Deno.readTextFile(junit).catch(() => "");
  const cases = casesOf(xml).filter(({ name, result }) =>
    result !== "ignored" || name.includes(job.filter ?? "")
  );
  const outcome = job.files.length > 0
    ? judge(cases, job.files, text, job.filter !== undefined)
    : noTests(code);
  const failures = [...outcome.failures];
  if (code !== 0 && failures.length === 0) failures.push(`ended with code ${code}, outside of a test`);
  failures.push(...await endLeftovers(mark.name, mark.value));
  const cpuMs = childrenMs(await Deno.readTextFile(times).catch(() => ""));
  return { ...outcome, failures, name: job.name, output: text, elapsedMs: Date.now() - started, cpuMs };
}

/** SIGTERM comes first: the guards of tests/interop/guard.ts outlive it, and remove their tests' mounts and namespaces. */
async function endProcesses({ name, value }: JobOptions["mark"]): Promise<void> {
  for (const { pid } of await processesWith(name, value)) kill(pid, "SIGTERM");
  const until = Date.now() + GRACE_MS;
  while (Date.now() < until && (await processesWith(name, value)).length > 0) await sleep(100);
  for (const { pid } of await processesWith(name, value)) kill(pid, "SIGKILL");
}

/** Parses the output of the shell's `times`: its own time, then its children's, as `1m2.34s 0m5.67s`. */
export function childrenMs(times: string): number {
  const children = times.trim().split("\n")[1] ?? "";
  const parts = [...children.matchAll(/(\d+)m([\d.]+)s/g)];
  return parts.reduce(
    (sum, [, minutes, seconds]) => sum + (Number(minutes) * 60 + Number(seconds)) * 1000,
    0,
  );
}

/** Where there is no HOME, the compilers that tests call find no place for what they keep. */
function placesWithoutHome(root: string): Record<string, string> {
  if (Deno.env.get("HOME")) return {};
  const folder = join(root, ".lux9/cache/without-home");
  return {
    XDG_CACHE_HOME: Deno.env.get("XDG_CACHE_HOME")?.match(/^\/.*/)?.[0] ?? folder,
    GOPATH: Deno.env.get("GOPATH") || join(folder, "go"),
  };
}

export interface Judgement {
  readonly passed: number;
  readonly skips: readonly string[];
  readonly failures: readonly string[];
}

function noTests(code: number): Judgement {
  return { passed: code === 0 ? 1 : 0, skips: [], failures: [] };
}

/** Counts what ran. A test with steps counts by its steps, unless it failed by itself. */
export function judge(
  cases: readonly Case[],
  files: readonly string[],
  output: string,
  filtered = false,
): Judgement {
  const skipLines = [...output.matchAll(/^SKIP (.+)$/gm)].map(([, line]) => line);
  // By name alone: a step may have been written in another file than its test.
  const parents = new Set(cases.flatMap(({ name }) => ancestors(name)));
  const skips: string[] = [];
  const failures: string[] = [];
  let passed = 0;
  for (const { file, name, result, message } of cases) {
    const hasSteps = parents.has(name);
    const reason = skipReason(skipLines, name);
    if (result === "failed") {
      if (!hasSteps || !/^\d+ test steps? failed/.test(message)) {
        failures.push(files.includes(file) ? `${file}: ${name}` : name);
      }
    } else if (hasSteps) continue;
    else if (result === "ignored") skips.push(reason === undefined ? name : `${name}: ${reason}`);
    else if (reason !== undefined) skips.push(`${name}: ${reason}`);
    else passed++;
  }
  // A file that ends the process while it is loaded runs no test, and Deno calls that a success.
  const ran = filesThatRan(output);
  const silent = filtered ? [] : files.filter((file) => !ran.has(file));
  failures.push(...silent.map((file) => `${file}: ran no test`));
  return { passed, skips, failures };
}

/** How the report joins a step to its test. */
const STEP = " > ";

function ancestors(name: string): string[] {
  const words = name.split(STEP);
  return words.slice(1).map((_, i) => words.slice(0, i + 1).join(STEP));
}

/** From the runner's own lines; its report names a test by where it was written, which may be a helper's file. */
function filesThatRan(output: string): Set<string> {
  const found = output.matchAll(/^running (\d+) tests? from (?:\.\/)?(.+)$/gm);
  return new Set([...found].filter(([, count]) => count !== "0").map(([, , file]) => file));
}

/** From a line `NAME: REASON`, where a step may be named without its test. A name may have colons of its own. */
function skipReason(lines: readonly string[], name: string): string | undefined {
  for (const known of [name, name.split(STEP).at(-1) ?? name]) {
    const line = lines.find((line) => line.startsWith(`${known}: `));
    if (line !== undefined) return line.slice(known.length + 2);
  }
}

async function gather(stream: ReadableStream<Uint8Array>, output: string[]): Promise<void> {
  for await (const text of stream.pipeThrough(new TextDecoderStream())) output.push(text);
}

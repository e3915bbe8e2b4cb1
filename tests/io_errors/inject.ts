/** Makes system calls of the test's own process and of its commands fail, by strace(1). */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { exists } from "../../os/mod.ts";
import { type Ability, skipUnless } from "../support/skip.ts";

/** A question mark lets strace pass over a call that this architecture lacks. */
const SYSTEM_CALLS = {
  open: "?open,openat,openat2",
  readdir: "getdents64",
  stat: "?stat,?lstat,fstat,newfstatat,statx",
  read: "read,pread64",
  write: "write,pwrite64,pwritev",
  // Sockets and pipes do not use these, so they can fail for all files at once.
  pwrite: "pwrite64,pwritev",
  fsync: "fsync,fdatasync,syncfs",
  rename: "?rename,renameat,renameat2",
};
export const ERRORS = ["EIO", "EACCES", "EMFILE"] as const;
const PTRACE_SCOPE = "/proc/sys/kernel/yama/ptrace_scope";

export interface Fault {
  readonly call: keyof typeof SYSTEM_CALLS;
  readonly error: typeof ERRORS[number];
  /** Only calls with one of these paths, or with a descriptor of one, fail. The default is all calls. */
  readonly paths?: readonly string[];
  /** Only the n-th such call of each thread fails. */
  readonly nth?: number;
}

const STRACE: Ability = {
  reason: "strace is not installed, or may not attach to a running process",
  isThere() {
    const scope = exists(PTRACE_SCOPE) ? Number(Deno.readTextFileSync(PTRACE_SCOPE)) : 0;
    return (scope === 0 || Deno.uid() === 0) && spawnSync("strace", ["true"]).status === 0;
  },
};

/** Declares a test that is skipped without strace. */
export function faultTest(name: string, test: (t: Deno.TestContext) => Promise<void>): void {
  Deno.test(name, { ignore: !skipUnless(name, STRACE) }, test);
}

/** Runs a step for each kind of call. The errors take turns, and `LUX9_ALL_ERRORS=1` tries each with each call. */
export async function forEachFault(
  t: Deno.TestContext,
  place: string,
  calls: readonly Fault["call"][],
  step: (fault: Fault) => Promise<void>,
): Promise<void> {
  for (const [i, call] of calls.entries()) {
    for (const error of Deno.env.get("LUX9_ALL_ERRORS") ? ERRORS : [ERRORS[i % ERRORS.length]]) {
      await t.step(`${error} from ${call} in ${place}`, () => step({ call, error }));
    }
  }
}

/** Runs `act` while the fault lasts, and asserts that a call has met it. */
export async function withFault<T>(fault: Fault, act: () => T | Promise<T>): Promise<T> {
  const { result, hasFired } = await tryFault(fault, act);
  assert.ok(hasFired, `No call met the fault ${JSON.stringify(fault)}`);
  return result;
}

/** Like `withFault`, for a fault that `act` may not reach. */
export async function tryFault<T>(
  { call, error, paths, nth }: Fault,
  act: () => T | Promise<T>,
): Promise<{ result: T; hasFired: boolean }> {
  assert.notEqual(paths?.length, 0, "With an empty list of paths, strace would make every call fail");
  await using stack = new AsyncDisposableStack();
  const log = stack.adopt(await Deno.makeTempFile({ prefix: "lux9-strace-" }), Deno.remove);
  const strace = spawn("strace", [
    "--follow-forks",
    `--attach=${Deno.pid}`,
    `--output=${log}`,
    `--trace=${SYSTEM_CALLS[call]}`,
    `--inject=${SYSTEM_CALLS[call]}:error=${error}:when=${nth ?? "1+"}`,
    ...(paths ?? []).map((path) => `--trace-path=${path}`),
  ], { stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(strace, "close");
  const attached = Promise.withResolvers<void>();
  let messages = "";
  strace.stderr.on("data", (text) => {
    messages += text;
    if (messages.includes(`Process ${Deno.pid} attached`)) attached.resolve();
  });
  strace.on("close", () => attached.reject(new Error(`strace did not attach: ${messages}`)));
  let result: T;
  try {
    await attached.promise;
    result = await act();
  } finally {
    strace.kill("SIGINT");
    await ended;
  }
  return { result, hasFired: (await Deno.readTextFile(log)).includes("(INJECTED)") };
}

/** A folder and everything below it. strace compares whole paths. */
export function pathsIn(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" });
  return [folder, ...names.map((name) => `${folder}/${name}`)];
}

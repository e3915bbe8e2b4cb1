/**
 * Tests wasmtime in a process of its own, before the node loads it. When wasmtime cannot start, for example for lack of threads
 * or on a processor that it does not support, it aborts the whole process. This file is also the program of that process.
 */
import { escapeText } from "../../lib/text/escape.ts";
import { c } from "../../os/libc/mod.ts";
import { denoPath, leaveRemovedDirectory, NineError, NO_INSPECTOR, reasonOf } from "../../os/mod.ts";
import { openLibrary, selfTest } from "../wasmtime/mod.ts";

const FLAGS = ["--quiet", "-A", "--no-config", "--no-lock", "--cached-only", "--node-modules-dir=none"];
const TIMEOUT_MS = 120_000;
const QUOTED_LENGTH_MAX = 400;
const RLIMIT_CORE = 4;

if (import.meta.main) {
  c.setrlimit(RLIMIT_CORE, new BigUint64Array(2));
  try {
    selfTest(openLibrary(Deno.args[0]).symbols);
  } catch (thrown) {
    console.log(reasonOf(thrown));
    Deno.exit(1);
  }
}

/** Throws ENOSYS unless the library passes. A pass is recorded in `folder`, so that short commands do not repeat the test. */
export async function requireWorkingLibrary(library: string, folder: string): Promise<void> {
  const record = `${folder}/self-test`;
  const circumstances = circumstancesOf(library);
  // Whatever keeps the record from being read or written only makes the test run again.
  if (circumstances === await Deno.readTextFile(record).catch(() => undefined)) return;
  await testInProcess(library);
  try {
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    await Deno.writeTextFile(record, circumstances, { mode: 0o600 });
  } catch {
    // See above.
  }
}

/** The test is repeated for another library, after a reboot, and under other limits. */
function circumstancesOf(library: string): string {
  const { ino, size, mtime, ctime } = Deno.statSync(library);
  return [
    `${library} ${ino} ${size} ${mtime?.getTime()} ${ctime?.getTime()}`,
    readOrUnique("/proc/sys/kernel/random/boot_id"),
    readOrUnique("/proc/self/limits"),
  ].join("\n");
}

/** A sandbox may hide parts of /proc. Then no earlier record matches. */
function readOrUnique(path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch {
    return crypto.randomUUID();
  }
}

async function testInProcess(library: string): Promise<void> {
  leaveRemovedDirectory();
  const child = new Deno.Command(denoPath(), {
    args: ["run", ...FLAGS, ...NO_INSPECTOR, import.meta.url, library],
    env: { NO_COLOR: "1", DENO_NO_PACKAGE_JSON: "1", DENO_NO_UPDATE_CHECK: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  using _timer = setTimeout(() => child.kill("SIGKILL"), TIMEOUT_MS);
  const { success, code, signal, stdout, stderr } = await child.output();
  if (success) return;
  const reason = new TextDecoder().decode(stdout).trim();
  if (reason !== "") throw new NineError("ENOSYS", reason);
  const end = signal ? `was killed by ${signal}` : `exited with code ${code}`;
  const output = escapeText(new TextDecoder().decode(stderr).trim().slice(0, QUOTED_LENGTH_MAX));
  throw new NineError(
    "ENOSYS",
    `Wasmtime cannot start on this machine, so translators are off. Its self-test ${end}` +
      `${
        output && `: ${output}`
      }. Check the node's limits on memory and processes (ulimit -a); the next read tries again`,
  );
}

/**
 * The entry point of the `lux9` command. It runs one command, and turns its outcome into an exit code.
 *
 * Every command pays for this file's imports at its start, so modules that only some need load on demand.
 */
import { Errno, errnoOf, surviveAbandonedPromises } from "../os/mod.ts";
import { Exit, EXITS } from "./base/exit.ts";
import { warn } from "./base/output.ts";
import { plainCall } from "./base/command_line/plain_call.ts";
import { readArguments } from "./base/command_line/raw_arguments.ts";
import { progress } from "./base/terminal/mod.ts";
import { withErrnoName } from "./base/on_path.ts";

const loadDispatch = (): Promise<typeof import("./dispatch.ts")> =>
  import(import.meta.resolve("./dispatch.ts"));
const loadFullDisk = (): Promise<typeof import("./base/full_disk.ts")> =>
  import(import.meta.resolve("./base/full_disk.ts"));
const loadSystemTools = (): Promise<typeof import("./base/system_tools.ts")> =>
  import(import.meta.resolve("./base/system_tools.ts"));

/** Runs one command and returns the exit code. Only the modules of that command are loaded. */
async function main(args: readonly string[]): Promise<number> {
  try {
    // A simple command line runs without the full parser, which takes time to load.
    const call = await plainCall(args);
    if (!call) return await (await loadDispatch()).dispatch(args);
    if (!call.options.json) progress.begin(call.name);
    await call.action(...call.operands, call.options);
    return EXITS.done.code;
  } catch (thrown) {
    if (thrown instanceof Exit) {
      if (thrown.message !== "") warn(thrown.message);
      return thrown.code;
    }
    warn(withErrnoName(thrown));
    if (errnoOf(thrown) === Errno.ENOSPC) (await loadFullDisk()).adviseIfFull(thrown);
    // A child that started elsewhere would misread relative paths.
    if (thrown instanceof Deno.errors.PermissionDenied && (await loadSystemTools()).childFolder()) {
      warn("You may not enter the working directory, so no program starts in it: change to another with cd");
    }
    return EXITS.failed.code;
  } finally {
    progress.end();
  }
}

if (import.meta.main) {
  surviveAbandonedPromises();
  Deno.exit(await main(readArguments(Deno.args)));
}

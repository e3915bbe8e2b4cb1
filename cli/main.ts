import { CommanderError } from "commander";
import { errnoName, errnoOf, reasonOf } from "../9p/mod.ts";
import { surviveAbandonedPromises } from "../os/mod.ts";
import { commandNamed, usualArguments } from "./arguments.ts";
import { Exit, EXITS } from "./exit.ts";
import { adviseIfFull } from "./full_disk.ts";
import { warn } from "./output.ts";
import { buildProgram } from "./program.ts";
import { readArguments } from "./raw_arguments.ts";
import { progress } from "./terminal/mod.ts";

/** Runs one command and returns the exit code. Only what the command needs is loaded. */
async function main(typed: readonly string[]): Promise<number> {
  const named = commandNamed(typed);
  const program = await buildProgram(({ name }) => name === named);
  const args = usualArguments(typed, program);
  if (args.length === 0) {
    program.outputHelp();
    return EXITS.usage.code;
  }
  try {
    await program.parseAsync([...args], { from: "user" });
    return EXITS.done.code;
  } catch (thrown) {
    // Commander has said what is wrong; help and the version are no mistakes.
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : EXITS.usage.code;
    if (thrown instanceof Exit) {
      if (thrown.message !== "") warn(thrown.message);
      return thrown.code;
    }
    const errno = errnoOf(thrown);
    warn(`${reasonOf(thrown)} (${errnoName(errno)})`);
    adviseIfFull(thrown);
    return EXITS.failed.code;
  } finally {
    progress.end();
  }
}

if (import.meta.main) {
  surviveAbandonedPromises();
  Deno.exit(await main(readArguments(Deno.args)));
}

import { findTool } from "../system_tools.ts";
import { commandNamed } from "./arguments.ts";
import { runAttached } from "./attached.ts";
import { LAUNCHER } from "../../../os/mod.ts";

/**
 * Runs `lux9-NAME` from PATH for a command that is not built in, and returns its exit code; undefined if there is none.
 * `lux9 --home DIR NAME x` becomes `lux9-NAME --home DIR x`, and `lux9 help NAME` becomes `lux9-NAME --help`.
 */
export async function runExternal(name: string, typed: readonly string[]): Promise<number | undefined> {
  if (!/^\w[\w.-]*$/.test(name)) return undefined;
  const program = findTool(`lux9-${name}`);
  if (program === undefined) return undefined;
  // The name may also be the value of an option before it.
  const at = typed.findIndex((_, i) => commandNamed(typed.slice(0, i + 1)) === name);
  const args = typed[at - 1] === "help" ? ["--help"] : typed.toSpliced(at, 1);
  return await runAttached(program, args, { LUX9: LAUNCHER });
}

import { rootCommand } from "../../../dispatch.ts";
import type { Command } from "../command.ts";

export const root: Command = await rootCommand(() => true);

/** Every command that is no group, with its words. For tests. */
export const all: readonly [string, Command][] = leavesOf(root, "");

function leavesOf(command: Command, line: string): [string, Command][] {
  return command.commands.length === 0
    ? [[line, command]]
    : command.commands.flatMap((one) => leavesOf(one, `${line} ${one.name()}`.trim()));
}

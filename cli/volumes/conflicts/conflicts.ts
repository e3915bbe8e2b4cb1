import type { Command } from "../../base/command_line/command.ts";
import { addSubcommands, type SubcommandRow } from "../../base/command_line/subcommands.ts";
import { defineList } from "./list.ts";
import { defineResolve } from "./resolve.ts";
import { defineShow } from "./show.ts";

const COMMANDS: readonly SubcommandRow[] = [
  ["ls", "list conflict files", defineList],
  ["show", "compare a conflict file with the version that won", defineShow],
  ["resolve", "resolve a conflict on all replicas", defineResolve],
];

export function define(command: Command): void {
  command.details(`
Two replicas of a volume can write the same file, or make files of the same name. Text is merged where it can be.
Otherwise one version wins, the same on all replicas, and the other one stays beside it as NAME.conflict-…. Removing
that file resolves the conflict on all replicas. A write to /agreed that lost against another node's is listed too.

Examples:
  lux9 conflicts ls
  lux9 conflicts show /data/plan.ods.conflict-Qm4-1c2d3e4f
  lux9 conflicts resolve --keep /data/plan.ods.conflict-Qm4-1c2d3e4f`);
  addSubcommands(command, COMMANDS);
}

import type { Command } from "../base/command_line/command.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import { defineCreate } from "./create.ts";
import { defineDiff } from "./diff.ts";
import { defineList } from "./list.ts";
import { defineRemove } from "./remove.ts";
import { defineRestore } from "./restore.ts";

const COMMANDS: readonly SubcommandRow[] = [
  ["create", "make a snapshot of a volume", defineCreate],
  ["ls", "list the snapshots of a volume", defineList],
  ["rm", "remove snapshots", defineRemove],
  ["diff", "list the changes between two snapshots or times, or since one", defineDiff],
  ["restore", "restore a file, a folder or a volume from a snapshot or a time", defineRestore],
];

export function define(command: Command): void {
  command.details(`
A snapshot is made at once, and takes no space by itself. /snap/VOLUME/NAME is the whole tree as it was, read-only. A time works as a
name too, as in /snap/data/2026-11-25T22:10.

Examples:
  lux9 snapshot create data before-the-move
  lux9 ls /snap/data/before-the-move
  lux9 snapshot diff data before-the-move
  lux9 snapshot restore data before-the-move docs/plan.md`);
  addSubcommands(command, COMMANDS);
}

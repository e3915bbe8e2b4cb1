import type { Command } from "../base/command_line/command.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import { defineClone } from "./clone.ts";
import { defineCreate } from "./create.ts";
import { defineExport } from "./export.ts";
import { defineGc } from "./gc.ts";
import { defineImport } from "./import.ts";
import { defineInfo } from "./info.ts";
import { defineList } from "./list.ts";
import { defineLocal } from "./local.ts";
import { definePurge } from "./purge.ts";
import { defineRemove } from "./remove.ts";
import { defineRetention } from "./retention.ts";
import { defineVerify } from "./verify.ts";
import { defineCache, definePin } from "./cache.ts";

const COMMANDS: readonly SubcommandRow[] = [
  ["create", "make a volume and mount it at /vol/NAME", defineCreate],
  ["ls", "list the volumes of the node", defineList],
  ["info", "show the state of a volume", defineInfo],
  ["local", "keep folders such as node_modules on this node", defineLocal],
  ["cache", "keep only so much of a volume's contents on this node", defineCache],
  ["pin", "always keep a file or folder on this node", definePin],
  ["verify", "check a volume for damage", defineVerify],
  ["gc", "delete old history and unused contents", defineGc],
  ["purge", "erase a file or folder from history", definePurge],
  ["retention", "show or set how much history a volume keeps", defineRetention],
  ["export", "write a volume as a tar archive to the standard output", defineExport],
  ["clone", "copy a volume from another data directory or node", defineClone],
  ["import", "import a tar archive from the standard input into a volume", defineImport],
  ["rm", "delete a volume with its history and snapshots", defineRemove],
];

export function define(command: Command): void {
  command.details(`
A volume is a tree of files that the node stores, with history and snapshots. A change that the node has confirmed
survives a crash of the node. /data is a volume, unless the data directory has a folder named data.

Examples:
  lux9 volume create notes && lux9 put plan.md /vol/notes/
  lux9 volume ls
  lux9 volume info data
  lux9 volume export notes | zstd > notes.tar.zst`);
  addSubcommands(command, COMMANDS);
}

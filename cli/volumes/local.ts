import type { Command } from "../command_line/command.ts";
import { order, volumeOf } from "../../faces/client/control/mod.ts";
import { Exit } from "../exit.ts";
import { keepLocal } from "./local_globs.ts";
import { note, print, printJson, visible } from "../output.ts";
import { reach, type Where, withWhere } from "../reach.ts";

interface Options extends Where {
  remove?: boolean;
  json?: boolean;
}

export function defineLocal(command: Command): void {
  withWhere(command)
    .argument("<name>", "the volume's name")
    .argument("[globs...]", "folders to keep on this node, as in .gitignore")
    .option("--remove", "remove these globs")
    .option("--json", "print JSON")
    .details(`
New folders that match a glob, and new files in them, stay on this node. No copy gets them, and they have no history.
Files that the volume already has stay in it. The command prints the globs in force.

Examples:
  lux9 volume local code node_modules /target '*.egg-info'
  lux9 volume local code --remove /target`)
    .action(local);
}

async function local(name: string, globs: string[], { remove, json, ...where }: Options): Promise<void> {
  if (remove && globs.length === 0) throw new Exit("usage", "--remove needs the globs to remove");
  await using tree = await reach(where);
  await volumeOf(tree, name);
  if (remove) await order(tree, ["volume", "unlocal", name, ...globs], "/ctl");
  else await keepLocal(tree, name, globs);
  const { local = [], localOrphans = [] } = await volumeOf(tree, name);
  if (json) return printJson({ local, localOrphans });
  for (const glob of local) print(visible(glob));
  for (const folder of localOrphans) note(`Local files of a removed folder are kept in ${visible(folder)}`);
}

import type { Command } from "../base/command_line/command.ts";
import { order, volumeOf } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { keepLocal } from "../../services/jobs/sharing/keep_local.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, dryRunNeeds, would } from "../base/command_line/dry_run.ts";

interface Options extends ConnectOptions {
  remove?: boolean;
  json?: boolean;
}

export function defineLocal(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .argument("[globs...]", "folders to keep on this node, as in .gitignore")
    .option("--remove", "remove these globs")
    .option("--json", "print JSON")
    .option(...DRY_RUN)
    .details(`
New folders that match a glob, and new files in them, stay on this node. No replica gets them, and they have no history.
Files that the volume already has stay in it. The command prints the globs in force.

Examples:
  lux9 volume local code node_modules /target '*.egg-info'
  lux9 volume local code --remove /target`)
    .action(local);
}

async function local(name: string, globs: string[], { remove, json, ...options }: Options): Promise<void> {
  if (remove && globs.length === 0) throw new Exit("usage", "--remove needs the globs to remove");
  dryRunNeeds("--remove", remove, options);
  await using tree = await connectToNode(options);
  const { local: before = [] } = await volumeOf(tree, name);
  if (options.dryRun) {
    return would(
      before.filter((glob) => globs.includes(glob)).map((glob) => `remove the glob ${glob} of ${name}`),
      json,
    );
  }
  if (remove) await order(tree, ["volume", "unlocal", name, ...globs], "/ctl");
  else await keepLocal(tree, name, globs);
  const { local = [], localOrphans = [] } = await volumeOf(tree, name);
  if (json) return printJson({ local, localOrphans });
  for (const glob of local) print(visible(glob));
  for (const folder of localOrphans) note(`Local files of a removed folder are kept in ${visible(folder)}`);
}

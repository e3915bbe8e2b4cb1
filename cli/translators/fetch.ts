import type { Command } from "../base/command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { checkName, TRANSLATORS_CTL } from "../../faces/client/modules/mod.ts";
import { asUsage, Exit } from "../base/exit.ts";
import { visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { previewInstall, reportInstalled } from "./install.ts";
import { DRY_RUN } from "../base/command_line/dry_run.ts";

export function defineFetch(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "a module that a recipe on a shared volume names")
    .argument("<hash>", "its SHA-256")
    .option(...DRY_RUN)
    .details(`
If another node has a module that this one lacks, reading the recipe's output fails with this command. The module is
checked against the hash. It runs in the sandbox, and has no permissions until you allow them.

Examples:
  lux9 explain /data/report.html
  lux9 translator fetch shout HASH`)
    .action(fetchModule);
}

async function fetchModule(name: string, hash: string, options: ConnectOptions): Promise<void> {
  asUsage(() => checkName(name));
  if (!/^[0-9a-f]{64}$/.test(hash)) {
    throw new Exit("usage", `${visible(hash)} is no SHA-256: write all 64 digits`);
  }
  await using tree = await connectToNode(options);
  if (options.dryRun) return await previewInstall(tree, name, hash);
  await order(tree, ["fetch", name, hash], TRANSLATORS_CTL);
  await reportInstalled(tree, name, hash);
}

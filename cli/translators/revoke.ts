import type { Command } from "../base/command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { statusOf, TRANSLATORS_CTL } from "../../faces/client/modules/mod.ts";
import { print } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function defineRevoke(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "an installed module")
    .option(...DRY_RUN)
    .details("\nRuns in progress keep their permissions.\n\nExamples:\n  lux9 translator revoke template")
    .action(revoke);
}

async function revoke(name: string, options: ConnectOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const { hash, grants } = await statusOf(tree, name);
  if (options.dryRun) return would([`take all permissions from the translator ${name}`]);
  await order(tree, ["revoke", name, hash], TRANSLATORS_CTL);
  print(
    grants.length === 0 ? `${name} had no permissions` : `${name} now has no permissions beyond its input`,
  );
}

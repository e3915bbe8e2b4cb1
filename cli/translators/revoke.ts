import type { Command } from "../command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { statusOf, TRANSLATORS_CTL } from "../../faces/client/modules/mod.ts";
import { print } from "../output.ts";
import { reach, type Where, withWhere } from "../reach.ts";
import { DRY_RUN, would } from "../command_line/dry_run.ts";

export function defineRevoke(command: Command): void {
  withWhere(command)
    .argument("<name>", "an installed module")
    .option(...DRY_RUN)
    .details("\nRuns in progress keep their permissions.\n\nExamples:\n  lux9 translator revoke template")
    .action(revoke);
}

async function revoke(name: string, where: Where): Promise<void> {
  await using tree = await reach(where);
  const { hash, grants } = await statusOf(tree, name);
  if (where.dryRun) return would([`take all permissions from the translator ${name}`]);
  await order(tree, ["revoke", name, hash], TRANSLATORS_CTL);
  print(
    grants.length === 0 ? `${name} had no permissions` : `${name} now has no permissions beyond its input`,
  );
}

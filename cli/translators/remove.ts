import type { Command } from "../command_line/command.ts";
import { Exit } from "../exit.ts";
import { reasonOf } from "../../os/mod.ts";
import { uninstall } from "./modules/installed.ts";
import { print, warn } from "../output.ts";
import { reach, type Where, withWhere } from "../reach.ts";
import { DRY_RUN, would } from "../command_line/dry_run.ts";

export function defineRemove(command: Command): void {
  withWhere(command)
    .argument("<name...>", "which")
    .option(...DRY_RUN)
    .details(`
Modules that come with lux9 cannot be removed.

Its permissions are kept, and apply again when the same module is installed again. To remove them, use lux9 translator
revoke.

Examples:
  lux9 translator rm shout
  lux9 translator rm jq csv2json`)
    .action(remove);
}

async function remove(names: string[], where: Where): Promise<void> {
  await using tree = await reach(where);
  let failed = 0;
  for (const name of names) {
    try {
      if (await uninstall(tree, name, where)) print(`Removed ${name}; the built-in ${name} is used again`);
      if (where.dryRun) would([`remove the translator ${name}`]);
    } catch (thrown) {
      failed++;
      warn(reasonOf(thrown));
    }
  }
  if (failed > 0) throw new Exit("failed", "");
}

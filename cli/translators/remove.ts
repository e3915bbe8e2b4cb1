import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { reasonOf } from "../../os/mod.ts";
import { askPublishers, modulesOf } from "../../faces/client/modules/mod.ts";
import { printDeliveries } from "./modules/deliveries.ts";
import { uninstall } from "./modules/installed.ts";
import { print, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<name...>", "which")
    .option("--mesh", "also from the nodes that took it from this one")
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

async function remove(
  names: string[],
  { mesh, ...options }: ConnectOptions & { mesh?: boolean },
): Promise<void> {
  await using tree = await connectToNode(options);
  let failed = 0;
  for (const name of names) {
    try {
      if (mesh) {
        const deliveries = await askPublishers(tree, "withdraw", name, options.dryRun);
        if (options.dryRun) would([`withdraw ${name} from the nodes that trust this one`]);
        else print(`Withdrew ${name}`);
        if (
          !printDeliveries(deliveries.filter(({ state }) => state !== "untrusted" && state !== "old"), "node")
        ) failed++;
        if ((await modulesOf(tree)).get(name) !== "installed") continue;
      }
      if (await uninstall(tree, name, options)) print(`Removed ${name}; the built-in ${name} is used again`);
      if (options.dryRun) would([`remove the translator ${name}`]);
    } catch (thrown) {
      failed++;
      warn(reasonOf(thrown));
    }
  }
  if (failed > 0) throw new Exit("failed", "");
}

import type { Command } from "../base/command_line/command.ts";
import { askPublishers } from "../../faces/client/modules/mod.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { printDeliveries } from "./modules/deliveries.ts";

export function defineTrust(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a member of the mesh")
    .details(`
This node then installs the translators that the member installs with --mesh, and their later versions. They never
replace a built-in or local one, and have no permissions until you allow them. The member gets no other right. The trust
is kept in lux9.yaml, and ends when the member is removed from the mesh.

Examples:
  lux9 translator trust laptop`)
    .action(async (node: string, options: ConnectOptions) => {
      await using tree = await connectToNode(options);
      const deliveries = await askPublishers(tree, "trust", node);
      print(`This node takes the translators that ${visible(node)} installs with --mesh`);
      if (!printDeliveries(deliveries, "name")) throw new Exit("failed", "");
    });
}

export function defineUntrust(command: Command): void {
  withConnectOptions(command)
    .argument("<node>", "a trusted member")
    .option(...DRY_RUN)
    .details("\nExamples:\n  lux9 translator untrust laptop")
    .action(async (node: string, options: ConnectOptions) => {
      await using tree = await connectToNode(options);
      const removed = await askPublishers(tree, "untrust", node, options.dryRun);
      if (options.dryRun) {
        return would([
          `stop trusting ${node}`,
          ...removed.map(({ name }) => `remove the translator ${name}`),
        ]);
      }
      print(`This node takes no more translators from ${visible(node)}`);
      printDeliveries(removed, "name");
    });
}

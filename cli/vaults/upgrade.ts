import type { Command } from "../base/command_line/command.ts";
import { withNode } from "../mesh/with_mesh.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";
import { askVaults, vaultArgument } from "../../services/jobs/vaults/client.ts";
import { reportSynced, type Synced } from "../../services/jobs/vaults/report_synced.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

export function defineUpgrade(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume")
    .argument("<vault>", "the folder, the bucket or the node")
    .option("--json", "as JSON")
    .details(`
A vault gets the newest format by itself, once all nodes that use it or hold its volume are known to be upgraded.
This command is for nodes that are gone, or whose version cannot be known. A lux9 that does not know the new format then refuses the vault.

Examples:
  lux9 vault upgrade data /media/usb/backup`)
    .action(upgrade);
}

async function upgrade(
  volume: string,
  name: string,
  { json, ...options }: ConnectAndJsonOptions,
): Promise<void> {
  const row = await withNode(
    options,
    (tree) => askVaults<Synced>(TERMINAL, tree, { do: "upgrade", volume, vault: vaultArgument(name) }),
  );
  if (json) printJson(row);
  reportSynced(TERMINAL, [row], { isQuiet: json });
  if (!json) print("It keeps restore points, and an older lux9 cannot open it");
  if (row.upgrade) warn(visible(row.upgrade));
}

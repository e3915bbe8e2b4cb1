import type { Command } from "../base/command_line/command.ts";
import { checkSnapshot, order, volumeOf } from "../../faces/client/control/mod.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { print, visible } from "../base/output.ts";

export function defineRemove(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .argument("<name...>", "the snapshots to remove")
    .option("--dry-run", "show the changes without making them")
    .details("\nExamples:\n  lux9 snapshot rm data monday tuesday")
    .action(remove);
}

async function remove(
  volume: string,
  names: string[],
  options: ConnectOptions & { dryRun?: boolean },
): Promise<void> {
  await using tree = await connectToNode(options);
  for (const name of names) {
    if (options.dryRun) {
      checkSnapshot(volume, name, (await volumeOf(tree, volume)).snapshots);
      print(visible(`Would remove the snapshot ${name} of ${volume}`));
    } else await order(tree, ["snapshot", "rm", volume, name], "/ctl");
  }
}

import type { Command } from "../command_line/command.ts";
import { checkSnapshot, order, volumeOf } from "../../faces/client/control/mod.ts";
import { reach, type Where, withWhere } from "../reach.ts";
import { print, visible } from "../output.ts";

export function defineRemove(command: Command): void {
  withWhere(command)
    .argument("<volume>", "the volume's name")
    .argument("<name...>", "the snapshots to remove")
    .option("--dry-run", "show the changes without making them")
    .details("\nExamples:\n  lux9 snapshot rm data monday tuesday")
    .action(remove);
}

async function remove(volume: string, names: string[], where: Where & { dryRun?: boolean }): Promise<void> {
  await using tree = await reach(where);
  for (const name of names) {
    if (where.dryRun) {
      checkSnapshot(volume, name, (await volumeOf(tree, volume)).snapshots);
      print(visible(`Would remove the snapshot ${name} of ${volume}`));
    } else await order(tree, ["snapshot", "rm", volume, name], "/ctl");
  }
}

import type { Command } from "../command_line/command.ts";
import { control } from "../control.ts";
import { type Where, withWhere } from "../reach.ts";

export function defineRemove(command: Command): void {
  withWhere(command)
    .argument("<volume>", "the volume's name")
    .argument("<name...>", "the snapshots to remove")
    .details("\nExamples:\n  lux9 snapshot rm data monday tuesday")
    .action(remove);
}

async function remove(volume: string, names: string[], where: Where): Promise<void> {
  for (const name of names) await control(["snapshot", "rm", volume, name], where);
}

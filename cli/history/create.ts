import type { Command } from "../command_line/command.ts";
import { control } from "../control.ts";
import { print } from "../output.ts";
import { type Where, withWhere } from "../reach.ts";

export function defineCreate(command: Command): void {
  withWhere(command)
    .argument("<volume>", "the volume's name")
    .argument("<name>", "the snapshot's name")
    .details("\nExamples:\n  lux9 snapshot create data monday")
    .action(create);
}

async function create(volume: string, name: string, where: Where): Promise<void> {
  await control(["snapshot", "create", volume, name], where);
  print(`The snapshot is at /snap/${volume}/${name}`);
}

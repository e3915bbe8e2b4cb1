import type { Command } from "../base/command_line/command.ts";
import { control } from "../base/control.ts";
import { print } from "../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";

export function defineCreate(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name: letters, digits, dots, underscores and dashes")
    .details("\nExamples:\n  lux9 volume create notes\n  lux9 ls /vol/notes")
    .action(create);
}

async function create(name: string, options: ConnectOptions): Promise<void> {
  await control(["volume", "create", name], options);
  print(`The volume ${name} is at /vol/${name}`);
}

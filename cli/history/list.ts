import type { Command } from "../command_line/command.ts";
import { momentText } from "../text/field_text.ts";
import { print, printJson, printTable, visible } from "../output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../connect.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";

export function defineList(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 snapshot ls data\n  lux9 snapshot ls data --json | jq -r '.[].name'")
    .action(list);
}

async function list(volume: string, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const { snapshots } = await volumeOf(tree, volume);
  if (json) return printJson(snapshots);
  if (snapshots.length === 0) {
    return print(`${volume} has no snapshots: lux9 snapshot create ${volume} NAME makes one`);
  }
  printTable(snapshots.map(({ name, time, by }) => [visible(name), momentText(time), visible(by)]));
}

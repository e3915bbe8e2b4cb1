import type { Command } from "../base/command_line/command.ts";
import { momentText } from "../base/text/field_text.ts";
import { print, printJson, printTable, visible, warn } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { type Snapshot, snapshotsOf } from "../../faces/client/control/mod.ts";

export function defineList(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 snapshot ls data\n  lux9 snapshot ls data --json | jq -r '.[].name'")
    .action(list);
}

async function list(volume: string, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const snapshots = await snapshotsOf(tree, volume);
  if (json) return printJson(snapshots);
  if (snapshots.length === 0) {
    return print(`${volume} has no snapshots: lux9 snapshot create ${volume} NAME makes one`);
  }
  printTable(
    snapshots.map(({ name, time, by, isIncomplete }) => [
      visible(name),
      momentText(time),
      visible(by),
      ...isIncomplete ? ["incomplete"] : [],
    ]),
  );
  snapshots.forEach(warnIfIncomplete);
}

function warnIfIncomplete({ name, lacking }: Snapshot): void {
  if (lacking === undefined) return;
  const { files, paths } = lacking;
  const names = paths.join(", ") + (files > paths.length ? ` and ${files - paths.length} more` : "");
  warn(
    visible(
      `The snapshot ${name} lacks the contents of ${names}. They are lost, unless a peer or vault has them`,
    ),
  );
}

import type { Command } from "../base/command_line/command.ts";
import { order, volumeOf } from "../../faces/client/control/mod.ts";
import { Exit } from "../base/exit.ts";
import { flushFolders } from "../folders/flush_folders.ts";
import { print, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { THIN_SNAPSHOTS } from "../../lib/text/thin_snapshots.ts";

export function defineCreate(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .argument("<name>", "the snapshot's name")
    .details("\nExamples:\n  lux9 snapshot create data monday")
    .action(create);
}

async function create(volume: string, name: string, options: ConnectOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const isFlushed = await flushFolders(tree, volume);
  await order(tree, ["snapshot", "create", volume, name], "/ctl");
  print(visible(`The snapshot is at /snap/${volume}/${name}`));
  if ((await volumeOf(tree, volume)).folderBytes !== undefined) warn(THIN_SNAPSHOTS);
  if (!isFlushed) throw new Exit("failed", "");
}

import type { Command } from "../base/command_line/command.ts";
import { control } from "../base/control.ts";
import { print } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

export function defineGc(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .option(...DRY_RUN)
    .details(`
Deletes history that the retention rule does not keep, and then the contents that no file, version or snapshot uses.
Snapshots are kept. It works on a full disk. The node also does this by itself.

Examples:
  lux9 volume gc data
  lux9 volume retention data --size 1GB && lux9 volume gc data`)
    .action(gc);
}

async function gc(name: string, options: ConnectOptions): Promise<void> {
  const bytes = async () => {
    await using tree = await connectToNode(options);
    return (await volumeOf(tree, name)).packBytes;
  };
  const before = await bytes();
  if (options.dryRun) {
    return would([`delete the history of ${name} beyond its retention rule, and unused contents`]);
  }
  await control(["volume", "gc", name], options);
  const after = await bytes();
  print(`${name}: ${bytesText(before)} of contents before, ${bytesText(after)} after`);
}

import { orderFlags, type OrderOptions } from "./order_flags.ts";
import type { Command } from "../base/command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { treePath } from "../base/paths/locate.ts";

export function define(command: Command): void {
  // As in Plan 9, -a is "after" here.
  withConnectOptions(command, "--addr <address>")
    .argument("<old>", "the path to bind")
    .argument("<new>", "the path where it appears")
    .option("-b, --before", "make a union with what is mounted there; the new one comes first")
    .option("-a, --after", "make a union with what is mounted there; the new one comes last")
    .option("-c, --create", "create new files of the union in this one")
    .option("-s, --skip-away", "leave this one out of the union while it cannot be reached")
    .details(`
A bind lasts until the node stops. Write permanent binds into the node's lux9.yaml.

With --skip-away, the files of a node that is off seem deleted, so do not use
such a union as the source of rsync --delete.

Examples:
  lux9 bind /data/photos /photos
  lux9 bind -b -c /data/mine /data/shared
  lux9 bind -a --skip-away /n/desk/photos /photos
  lux9 bind --addr 'tcp!host!5640' /data /d   (-a means after here)`)
    .action(bind);
}

async function bind(old: string, place: string, options: ConnectOptions & OrderOptions): Promise<void> {
  const source = await treePath(old, options);
  await using tree = await connectToNode(options);
  await order(tree, ["bind", ...orderFlags(options), source, place], "/ctl");
}

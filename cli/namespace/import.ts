import { resolve } from "node:path";
import { orderFlags, type OrderOptions } from "./order_flags.ts";
import type { Command } from "../base/command_line/command.ts";
import { formatAddress } from "../../9p/mod.ts";
import { control } from "../base/control.ts";
import { addressOf, type ConnectOptions, withConnectOptions } from "../base/connect.ts";

interface Options extends ConnectOptions, OrderOptions {
  tree?: string;
}

export function define(command: Command): void {
  // As in Plan 9, -a is "after" here.
  withConnectOptions(command, "--addr <address>")
    .argument("<address>", "a 9P server: tcp!host!port, host:port, unix!/path or /path")
    .argument("<new>", "the path where its tree appears")
    .option("-b, --before", "make a union with what is mounted there; the new one comes first")
    .option("-a, --after", "make a union with what is mounted there; the new one comes last")
    .option("-c, --create", "create new files of the union in this one")
    .option("-s, --skip-away", "leave this one out of the union while it cannot be reached")
    .option("--tree <aname>", "the name of the server's tree to mount")
    .details(`
The node connects to the server, so write the address as the node sees it. --addr names the node that imports.

Examples:
  lux9 import 'tcp!fileserver!564' /n/files
  lux9 import --tree /srv/music 'tcp!box!564' /n/music`)
    .action(importTree);
}

async function importTree(address: string, place: string, options: Options): Promise<void> {
  const tree = options.tree === undefined ? [] : [options.tree];
  await control(["import", ...orderFlags(options), dialString(address), place, ...tree], options);
}

/** Paths are made absolute: the node has another working directory. */
function dialString(text: string): string {
  const address = addressOf({ addr: text });
  return formatAddress(address.net === "unix" ? { net: "unix", path: resolve(address.path) } : address);
}

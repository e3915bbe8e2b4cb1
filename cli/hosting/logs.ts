import type { Command } from "../base/command_line/command.ts";
import { pieces } from "../../9p/mod.ts";
import { askServers, type ServerRow } from "../../faces/client/control/mod.ts";
import { printBytes } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

export function defineLogs(command: Command): void {
  withConnectOptions(command)
    .argument("<server>", "its name")
    .option("-f, --follow", "go on to print new lines, also across restarts and swaps")
    .details(`
Lines that the server printed begin with |. The others are the node's. The node keeps the newest lines in memory, also
those of a server that could not be added.

Examples:
  lux9 server logs weather
  lux9 server logs -f weather`)
    .action(logs);
}

async function logs(
  name: string,
  { follow, ...options }: ConnectOptions & { follow?: boolean },
): Promise<void> {
  await using tree = await connectToNode(options);
  if (!(await askServers<ServerRow[]>(tree, ["ls"])).some((server) => server.name === name)) {
    // It may be one that could not be added.
    return printBytes(new TextEncoder().encode(await askServers<string>(tree, ["log", name])));
  }
  await using file = await tree.open(`/proc/${name}/${follow ? "log.follow" : "log"}`);
  // The node has escaped the server's text.
  for await (const piece of pieces(file, { size: 0 })) printBytes(piece);
}

import type { Command } from "../base/command_line/command.ts";
import { askServers, type ServerRow } from "../../faces/client/control/mod.ts";
import { print, printJson, printLines, table, visible } from "../base/output.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import type { Options } from "./report.ts";

export function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 server ls\n  lux9 server ls --json | jq -r '.[].pid'")
    .action(list);
}

async function list({ json, ...options }: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const servers = await askServers<ServerRow[]>(tree, ["ls"]);
  if (json) return printJson(servers);
  if (servers.length === 0) return print("There are no servers: lux9 server add runs one");
  const rows = servers.map(({ name, at, state, pid, restarts, version, source }) =>
    [name, at, state, pid, restarts, version?.slice(0, 8), source].map((cell) => visible(String(cell ?? "-")))
  );
  printLines(table([["NAME", "AT", "STATE", "PID", "RESTARTS", "VERSION", "SOURCE"], ...rows], [3, 4]));
  for (const { name, trouble } of servers) if (trouble) print(visible(`${name} ${trouble}`));
}

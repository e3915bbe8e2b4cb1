import type { Command } from "../base/command_line/command.ts";
import { print, printJson, printTable, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { cacheText } from "./cache_text.ts";

export function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 volume ls\n  lux9 volume ls --json | jq -r '.[].name'")
    .action(list);
}

async function list({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const volumes = await volumesOf(tree);
  if (json) return printJson(volumes);
  if (volumes.length === 0) return print("The node has no volumes: lux9 volume create NAME makes one");
  const lines = volumes.map(({ name, at, files, contentBytes, folderBytes, cache, trouble }) => [
    name,
    at.map(visible).join(" "),
    `${files} files`,
    bytesText(contentBytes),
    visible(
      [
        folderBytes !== undefined && `and ${bytesText(folderBytes)} in thin folders`,
        cache && cacheText(cache),
        trouble,
      ].filter(Boolean).join("; "),
    ),
  ]);
  printTable(lines, [2, 3]);
}

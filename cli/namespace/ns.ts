import type { Command } from "../base/command_line/command.ts";
import { print, printBytes, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 ns\n  lux9 ns --json | jq '.[].path'")
    .action(ns);
}

async function ns({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  if (json) return printBytes(await tree.readFile("/ns.json"));
  const text = await tree.readText("/ns");
  for (const line of text.split("\n")) if (line !== "") print(visible(line));
}

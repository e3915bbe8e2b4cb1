import { ask } from "../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { TestResult } from "../../services/notify/settings.ts";
import type { Command } from "../base/command_line/command.ts";
import { subcommand } from "../base/command_line/subcommands.ts";
import { Exit } from "../base/exit.ts";
import { note, print, printJson, visible, warn } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

export function define(command: Command): void {
  command.details(`
With notify: in lux9.yaml, the node runs a command or posts to a URL when a
problem has lasted a while, and again when it ends.

Examples:
  lux9 notify test`);
  withConnectOptions(subcommand(command, "test", "have the node send a test message and a heartbeat"))
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 notify test")
    .action(test);
}

async function test({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  if (!await ignoreErrno(["ENOENT"], tree.stat("/notify.ctl"))) {
    throw new Exit("failed", "The node runs a version without notifications: upgrade and restart it");
  }
  const results: TestResult[] = JSON.parse(await ask(tree, ["test"], "/notify.ctl"));
  if (json) printJson(results);
  else for (const { key, error } of results) print(visible(`${key}: ${error ?? "sent"}`));
  for (const { key, reply } of json ? [] : results) {
    if (reply) note(visible(`The ${key} was answered with: ${reply}`));
  }
  // An owner who has just corrected a URL would otherwise believe that the new one was tried.
  const { configuration } = JSON.parse(await tree.readText("/status.json"));
  if (configuration) warn(configuration);
  if (results.some(({ error }) => error !== undefined)) throw new Exit("failed", "");
}

import type { Command } from "../base/command_line/command.ts";
import { withConnectOptions } from "../base/connect.ts";
import { commandServer, type Options } from "./report.ts";

export const defineRestart = definer(
  "restart",
  "It runs the same code again, and loses the state in its memory. To keep that state, or to run edited code, use lux9 server swap.",
);
export const defineStop = definer(
  "stop",
  "It stays in lux9.yaml, and stays stopped until lux9 server start or the node's next start.",
);
export const defineStart = definer("start", "The command waits until the server answers.");

function definer(verb: string, help: string): (command: Command) => void {
  return (command) =>
    withConnectOptions(command)
      .argument("<server>", "its name")
      .option("--json", "as JSON")
      .details(`\n${help}\n\nExamples:\n  lux9 server ${verb} weather`)
      .action((name: string, options: Options) => commandServer([verb, name], options));
}

import type { Command } from "../base/command_line/command.ts";
import { printAnswer } from "./print_answer.ts";
import { request } from "./request.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../base/connect.ts";

export function define(command: Command): void {
  withConnectOptions(command)
    .argument(
      "[file]",
      "a configuration, or - for the standard input (default: the data directory's lux9.yaml)",
    )
    .option("--json", "as JSON")
    .details(`
Shows what lux9 apply would change, what needs a restart and what cannot be
undone. It changes nothing.

Examples:
  lux9 plan
  lux9 plan ~/dotfiles/lux9.yaml`)
    .action(plan);
}

export async function plan(
  file: string | undefined,
  { json, ...options }: ConnectAndJsonOptions,
): Promise<void> {
  const answer = await request(options, ["plan"], file);
  const { changes: { length }, isRunning } = answer;
  printAnswer(answer, json, [
    length === 0 ? "No changes" : `lux9 apply would make ${counted(length, "change")}`,
    ...isRunning ? [] : ["No node runs: only the syntax and the host folders were checked"],
  ]);
}

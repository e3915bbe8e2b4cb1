import { InvalidArgumentError } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { parseDurationIn } from "../../lib/amounts.ts";
import { printAnswer, summaryOf } from "./print_answer.ts";
import { request } from "./request.ts";
import { Exit } from "../base/exit.ts";
import { type ConnectOptions, withConnectOptions } from "../base/connect.ts";
import { DRY_RUN } from "../base/command_line/dry_run.ts";
import { plan } from "./plan.ts";

interface Options extends ConnectOptions {
  try?: number;
  confirm?: boolean;
  json?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument(
      "[file]",
      "becomes the data directory's lux9.yaml; - is the standard input (default: that file as it is)",
    )
    .option(
      "--try <time>",
      "go back after this time, or at a restart, unless --confirm follows",
      trialSeconds,
    )
    .option("--confirm", "keep the configuration that is on trial")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Changes only what differs, all or nothing, while the node runs. Every volume
gets a snapshot first. Volumes and subscriptions that the file does not name
stay; other settings that it lacks are removed. lux9 plan shows the changes
before, and lux9 rollback undoes them.

Examples:
  lux9 apply
  lux9 apply ~/dotfiles/lux9.yaml
  lux9 apply --try 60s new.yaml
  lux9 apply --confirm`)
    .action(apply);
}

async function apply(
  file: string | undefined,
  { try: seconds, confirm, json, ...options }: Options,
): Promise<void> {
  if (confirm && (file !== undefined || seconds !== undefined)) {
    throw new Exit(
      "usage",
      "--confirm keeps the configuration that is on trial: give it no file and no --try",
    );
  }
  if (options.dryRun) {
    if (confirm) throw new Exit("usage", "--confirm replaces nothing: leave out --dry-run");
    return await plan(file, { json, ...options });
  }
  const answer = await request(
    options,
    confirm ? ["confirm"] : ["apply", ...seconds ? [`try=${seconds}`] : []],
    file,
  );
  printAnswer(
    answer,
    json,
    confirm ? [`Configuration confirmed (generation ${answer.generation})`] : summaryOf(answer),
  );
}

function trialSeconds(text: string): number {
  const seconds = Math.ceil(parseDurationIn("s", text));
  if (seconds > 0 && seconds <= 86_400) return seconds;
  throw new InvalidArgumentError("Write a time from 1s to 24h, as 60s or 5m.");
}

import { Option } from "commander";
import type { Command } from "../base/command_line/command.ts";
import { askServers, type ServerRow } from "../../faces/client/control/mod.ts";
import { waitSecondsOf } from "../base/command_line/option_values.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import type { Options } from "./report.ts";
import { sourceOf } from "./source.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { noteExposed } from "./note_exposed.ts";

interface SwapOptions extends Options {
  exec?: boolean;
  probation?: number;
}

interface Swapped extends ServerRow {
  readonly pauseMs: number | null;
  readonly probationSeconds: number;
}

export function defineSwap(command: Command): void {
  withConnectOptions(command)
    .usage("[options] <server> [module | --exec -- program...]")
    .argument("<server>", "the server's name")
    .argument("[source...]", "the new module or program; default: its present one, read again")
    .option("--exec", "run a program that speaks 9P on its standard input and output")
    .addOption(probationOption())
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
The new version starts beside the old one and gets its state. Requests wait for a moment, and open files stay open. If the new
version cannot start, nothing changes. If it crashes or hangs during its probation, the old one comes back.
/proc/NAME/history has each step.

Examples:
  lux9 server swap weather
  lux9 server swap weather ./v2/main.ts --probation 5m
  lux9 server swap old --exec -- ./u9fs-2 -a none`)
    .action(async (name: string, words: string[], options: SwapOptions) =>
      await swap("swap", name, await sourceOf(words, options.exec), options)
    );
}

export function defineRollback(command: Command): void {
  withConnectOptions(command)
    .argument("<server>", "the server's name")
    .addOption(probationOption())
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
A rollback is a swap to the node's copy of the previous version. The server's state goes along, and is not rolled back. A second
rollback undoes the first. It is refused if the node has no copy.

Examples:
  lux9 server rollback weather`)
    .action((name: string, options: SwapOptions) => swap("rollback", name, undefined, options));
}

function probationOption(): Option {
  return new Option(
    "--probation <time>",
    "a crash within this time undoes it; default: 10s, or as in lux9.yaml",
  )
    .argParser(waitSecondsOf);
}

async function swap(
  verb: string,
  name: string,
  source: object | undefined,
  options: SwapOptions,
): Promise<void> {
  await using tree = await connectToNode(options);
  const order = JSON.stringify({ ...source, probation: options.probation });
  if (options.dryRun) {
    const { from, to } = await askServers<{ from: string; to: string }>(tree, [`check-${verb}`, name, order]);
    const next = verb === "rollback" ? `its previous version of ${to}` : to;
    return would([`replace ${from} in the server ${name} by ${next}`], options.json);
  }
  const row = await askServers<Swapped>(tree, [verb, name, order]);
  if (row.warning) warn(visible(row.warning));
  await noteExposed(tree, row);
  if (options.json) return printJson(row);
  const probation = row.probationSeconds > 0 ? `, on probation for ${row.probationSeconds} s` : "";
  print(visible(`${row.name} now runs ${row.source}${probation}`));
}

import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { Generations } from "../../node/config/mod.ts";
import { confirmRollback } from "./confirm_rollback.ts";
import { printAnswer, summaryOf } from "./print_answer.ts";
import { request, requestWith } from "./request.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { printJson, printLines } from "../base/output.ts";
import { type ConnectOptions, connectToNode, isUnreachable, withConnectOptions } from "../base/connect.ts";
import {
  changeLines,
  generationLines,
  type ListedGeneration,
  listGenerations,
} from "../../services/configuration/descriptions.ts";
import { DRY_RUN, refuse, would } from "../base/command_line/dry_run.ts";

interface Options extends ConnectOptions {
  list?: boolean;
  json?: boolean;
  yes?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[generation]", "its number in --list (default: the one before the current one)")
    .option("--list", "list the generations")
    .option("--yes", "give back revoked rights without asking")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
Applies an earlier lux9.yaml, as a new generation. Repeating it goes further
back. It restores settings, not files: lux9 snapshot restore does that.
It asks before it gives back a right that was revoked.

Examples:
  lux9 rollback
  lux9 rollback --list
  lux9 rollback 3`)
    .action(rollback);
}

async function rollback(number: string | undefined, { list, json, yes, ...options }: Options): Promise<void> {
  if (number !== undefined && (list || !/^[1-9]\d{0,9}$/.test(number))) {
    throw new Exit("usage", "Give either --list, or the number of a generation in that list");
  }
  if (list) {
    const generations = await generationsOf(options);
    return json ? printJson(generations) : printLines(generationLines(generations));
  }
  if (options.dryRun) {
    const all = await generationsOf(options);
    const current = all.find(({ isCurrent }) => isCurrent);
    if (number === undefined && current?.isOnTrial) {
      return would(["end the trial, and put the earlier lux9.yaml back"], json);
    }
    const target = all.find((one) => one.number === Number(number ?? current?.parent)) ??
      refuse("There is no such earlier generation: see lux9 rollback --list");
    const name = `generation ${target.number}`;
    const { changes } = await requestWith(options, ["plan"], name, await contentsOf(options, target.number));
    return would([
      `replace lux9.yaml by ${name} (${target.reason})`,
      ...changes.map((change) => `change ${changeLines([change]).map((line) => line.trim()).join("; ")}`),
    ], json);
  }
  let generation = number === undefined ? undefined : Number(number);
  if (!yes) {
    await using tree = await connectIfRunning(options);
    generation = await confirmRollback(generation, tree, homeOf(options.home));
  }
  const answer = await request(options, ["rollback", ...generation === undefined ? [] : [`${generation}`]]);
  printAnswer(answer, json, summaryOf(answer));
}

async function generationsOf(options: ConnectOptions): Promise<ListedGeneration[]> {
  await using tree = await connectIfRunning(options);
  if (tree === undefined) return listGenerations(new Generations(homeOf(options.home)));
  return JSON.parse(await tree.readText("/configuration/generations.json"));
}

async function contentsOf(options: ConnectOptions, generation: number): Promise<Uint8Array> {
  await using tree = await connectIfRunning(options);
  const contents = tree === undefined
    ? new Generations(homeOf(options.home)).required(generation)
    : await tree.readText(`/configuration/texts/${generation}.yaml`);
  return typeof contents === "string" ? new TextEncoder().encode(contents) : contents;
}

async function connectIfRunning(options: ConnectOptions): Promise<Tree | undefined> {
  return await connectToNode(options).catch((thrown) => {
    if (options.addr !== undefined || !isUnreachable(thrown)) throw thrown;
  }) ?? undefined;
}

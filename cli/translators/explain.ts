import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { printDependents, printSources } from "./graph/mod.ts";
import { differenceLines, versionDifferences } from "../../faces/client/modules/mod.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { type Explanation, explanationOf, uncachedLines } from "../base/text/explanation.ts";
import { type Level, withLevel } from "../base/command_line/level.ts";
import { locate, treePath } from "../base/paths/locate.ts";
import { print, printJson, printTable, table, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { durationText } from "../trace/latencies.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { cleanPath } from "../base/tree_paths.ts";

const FROM: Readonly<Record<Explanation["stages"][number]["from"], string>> = {
  cache: "from the cache",
  run: "run",
  running: "run of another reader",
  waiting: "not run",
};
const HASH_CHARS = 12;

interface Options extends ConnectAndJsonOptions {
  graph?: boolean;
  svg?: boolean;
  dependents?: boolean;
  in?: string;
  level: Level;
}

export function define(command: Command): void {
  withLevel(withConnectOptions(command), "one line", "also whole hashes and cache keys")
    .argument("<path>", "a computed file: the output of a recipe, or a path below /x; also inside a mount")
    .option("--graph", "draw all its inputs and modules, without computing it")
    .option("--svg", "draw the graph as SVG")
    .option("--dependents", "list the outputs of recipes that change with this file, directory or module")
    .option("--in <dir>", "for --dependents: search only this directory of the tree")
    .option("--json", "as JSON")
    .details(`
This command computes the file. It shows the current inputs, and for each module whether it ran or its result came
from the cache, with its time, fuel, memory and output size. For a cached result these are the figures of the run that
made it. If the file cannot be computed, the command prints the reason and exits with code 1.

Examples:
  lux9 explain /data/sensors/today.json
  lux9 explain /x/csv2json,jq:length/data/sensors/today.csv
  lux9 explain --graph --svg /data/report.html > report.svg
  lux9 explain --dependents /data/sensors/today.csv
  lux9 explain --json /data/report.html | jq '.stages[] | {name, from}'`)
    .action(explain);
}

async function explain(
  given: string,
  { json, graph, svg, dependents, in: top, level, ...options }: Options,
): Promise<void> {
  if (svg && json) throw new Exit("usage", "--svg and --json are two formats: choose one");
  if (top !== undefined && !dependents) throw new Exit("usage", "--in is for --dependents");
  const { paths: [path], connectOptions } = await locate([given], options, { prefersHere: true });
  await using tree = await connectToNode(connectOptions);
  const clean = cleanPath(path);
  const form = json ? "json" : svg ? "svg" : graph ? "text" : "list";
  if (dependents) {
    return await printDependents(tree, clean, cleanPath(await treePath(top ?? "/", connectOptions)), form);
  }
  if (graph || svg) return await printSources(tree, clean, form);
  const found = await explanationOf(tree, clean);
  const differences = await versionDifferences(
    tree,
    found.computed ? found.explanation.stages.map(({ name }) => name) : [],
  );
  if (json) {
    printJson(
      found.computed
        ? { ...found.explanation, path: clean, computed: true, ...differences.length > 0 && { differences } }
        : { path: clean, computed: false },
    );
  } else if (!found.computed) {
    print(`${visible(clean)}: ${found.what}`);
  } else if (level === "brief") print(sentenceOf(clean, found.explanation));
  else show(clean, found.explanation, level === "expert");
  if (!json && found.computed) { for (const line of uncachedLines(found.explanation)) print(`\n${line}`); }
  if (!json && level !== "brief" && differences.length > 0) {
    print(`\n${differences.flatMap(differenceLines).map(visible).join("\n")}`);
  }
  if (found.computed && found.explanation.failure !== undefined) throw new Exit("failed", "");
}

function sentenceOf(path: string, { inputs, stages, failure, node }: Explanation): string {
  if (failure !== undefined) return `${visible(path)}: ${escapeLines(failure.split("\n")[0])}`;
  const from = inputs.length === 1 ? inputs[0].path : counted(inputs.length, "input");
  const by = stages.length === 0 ? "" : ` by ${stages.map(({ name }) => name).join(", then ")}`;
  return visible(`${path}: computed${onNode(node)} from ${from}${by}`);
}

function show(
  path: string,
  { inputs, stages, size, hash, failure, node, declined = [] }: Explanation,
  isExpert: boolean,
): void {
  const hashText = (hash: string) => visible(isExpert ? hash : hash.slice(0, HASH_CHARS));
  print(
    size === undefined
      ? `${visible(path)}: computing it failed`
      : `${visible(path)}: computed${onNode(node)}, ${bytesText(size)}${
        hash === undefined ? "" : `, sha256 ${hashText(hash)}`
      }`,
  );
  print("");
  print(inputs.length === 1 ? "1 input" : `${inputs.length} inputs`);
  const rows = inputs.map((
    { path, hash, stamped, size, version },
  ) => [
    `  ${visible(path)}`,
    bytesText(size),
    `version ${version}`,
    stamped ? "not hashed" : `sha256 ${hashText(hash)}`,
  ]);
  printTable(rows, [1]);
  print("");
  print(stages.length === 1 ? "1 module" : `${stages.length} modules, in this order`);
  table(stages.map(stageRow), [2, 3, 4, 5]).forEach((line, i) => {
    print(line);
    if (stages[i].args.length > 0) print(`      ${stages[i].args.map(visible).join(" ")}`);
    if (isExpert) {
      const { module, key, about } = stages[i];
      const hashes = [["module", module], ["cache key", key], ["output", about?.hash]];
      for (const [name, hash] of hashes) if (hash) print(`      ${name} ${visible(hash)}`);
    }
    for (const note of stages[i].about?.notes?.split("\n") ?? []) print(`      note: ${escapeLines(note)}`);
  });
  for (const { node, reason } of declined) print(`\nNot run on ${visible(node)}: ${escapeLines(reason)}`);
  if (failure !== undefined) print(`\n${escapeLines(failure)}`);
}

function onNode(node: string | undefined): string {
  return node === undefined ? "" : ` on ${visible(node)}`;
}

function stageRow({ name, version, from, about }: Explanation["stages"][number]): string[] {
  const costs = about === undefined ? ["", "", "", ""] : [
    durationText(about.wallUs),
    about.fuel === 0 ? "fuel not counted" : `fuel ${about.fuel}`,
    `memory ${bytesText(about.memoryBytes)}`,
    `${bytesText(about.size)} out`,
  ];
  return [`  ${visible(name)} ${visible(version)}`, FROM[from], ...costs];
}

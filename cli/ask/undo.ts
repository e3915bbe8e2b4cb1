import { confirmed } from "../base/terminal/confirmed.ts";
import type { Command } from "../base/command_line/command.ts";
import type { Tree } from "../../9p/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { ignoreErrno, LAUNCHER } from "../../os/mod.ts";
import { afterOf, Journal, type Run } from "./journal.ts";
import { changesIn, generationOf } from "./run_plan.ts";
import { runAttached } from "../base/command_line/attached.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { print, printJson, printLines, printTable } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { connectToNode } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";

interface Options {
  readonly home?: string;
  readonly list?: boolean;
  readonly dryRun?: boolean;
  readonly json?: boolean;
  readonly force?: boolean;
  readonly forget?: boolean;
}

export function define(command: Command): void {
  command
    .argument("[number]", "the plan's number in --list (default: 1, the latest)")
    .option("--list", "list the plans that ran")
    .option("--json", "list them as JSON, and undo nothing")
    .option("--force", "also take back what was changed there since")
    .option("--forget", "undo nothing, and remove the list with its snapshots")
    .option("--home <dir>", `the data directory of the node ${USUAL_HOME}`)
    .option(...DRY_RUN)
    .details(`
Takes back the last plan that lux9 ask ran. Repeating it goes further back, up
to ten plans. It refuses if the same files or the configuration have changed
since. At a terminal it asks first, unless you give the number.

Examples:
  lux9 undo
  lux9 undo --list
  lux9 undo 3`)
    .action(undo);
}

async function undo(number: string | undefined, options: Options): Promise<void> {
  const isListing = options.list || options.json;
  if (
    [number, isListing, options.forget].filter(Boolean).length > 1 || !/^[1-9]\d{0,5}$/.test(number ?? "1")
  ) {
    throw new Exit("usage", "Give one of these: --list, the number of a plan in that list, or --forget");
  }
  const home = homeOf(options.home);
  const journal = new Journal(home);
  const runs = await journal.list();
  if (isListing) return list(runs, options.json);
  const chosen = options.forget ? await journal.all() : runs.slice(Number(number ?? 1) - 1).slice(0, 1);
  const needsNode = chosen.some(({ places, generation }) => places.length > 0 || generation !== undefined);
  await using tree = needsNode ? await connectToNode({ home }) : undefined;
  if (options.forget) {
    if (options.dryRun) return would(chosen.map(({ command }) => `forget the plan ${command}`));
    for (const run of chosen) await journal.remove(run, tree);
    return print(`Forgot ${counted(runs.length, "plan")}`);
  }

  const [run] = chosen;
  if (run === undefined) {
    throw new Exit(
      "failed",
      runs.length === 0
        ? "There is nothing to undo: lux9 undo takes back plans of lux9 ask" +
          (Deno.stderr.isTerminal() ? ". lux9 restore PATH brings a file back" : "")
        : `There is no plan ${number}: see lux9 undo --list`,
    );
  }
  if (run.steps.length === 0) {
    throw new Exit("failed", `${run.command}\n${run.undo} lux9 undo --list shows the other plans`);
  }
  if (!options.force) await refuseIfChanged(run, tree);
  if (options.dryRun) return would(run.steps.map((step) => `run lux9 ${step.map(shellWord).join(" ")}`));
  if (number === undefined && !options.force && await mayMeanAnother(run, tree)) confirmUndo(run);
  print(escapeText(`Taking back: ${run.command}`));
  for (const step of run.steps) {
    // A plan's own way back already names the home, if its command takes one.
    const argv = needsNode || step[0] === "rollback" ? [...step, "--home", home] : [...step];
    // Only --force can take back more than the plan that the user has named.
    if (step[0] === "rollback" && !options.force) argv.push("--yes");
    if (await runAttached(LAUNCHER, argv) !== 0) {
      throw new Exit("failed", `lux9 ${argv.map(shellWord).join(" ")} failed: lux9 undo tries again`);
    }
  }
  await journal.markUndone(run, tree);
}

/** At a terminal, a bare `undo` may mean a command that was typed since. A script is not asked while the plan's volumes are unchanged. */
async function mayMeanAnother(run: Run, tree: Tree | undefined): Promise<boolean> {
  if (!Deno.stdin.isTerminal()) return false;
  // Only an interactive shell gives each command a process group of its own.
  const [, , group] = (await Deno.readTextFile("/proc/self/stat")).split(") ").at(-1)!.split(" ");
  if (Number(group) === Deno.pid) return true;
  const places = run.places.map(({ volume }) => ({ volume, path: "", inside: "/" }));
  return tree !== undefined && (await changesIn(tree, { ...run, places }, afterOf(run), "@now")).length > 0;
}

function confirmUndo({ command, time }: Run): void {
  print(escapeText(`The last plan of lux9 ask ran at ${momentText(time)}: ${command}`));
  print("To get back a file that was removed or replaced since, use lux9 restore PATH instead.");
  confirmed(
    "Take it back?",
    false,
    "Nothing was undone. For a command that you typed, lux9 restore PATH brings a file back",
  );
}

async function refuseIfChanged(run: Run, tree: Tree | undefined): Promise<void> {
  const refuse = (reason: string): never => {
    throw new Exit("failed", `Nothing was undone: ${reason}. lux9 undo --force takes that back too`);
  };
  if (!run.isFinished) {
    refuse(`${run.command} has not ended, or was cut off, so later changes cannot be told from its own`);
  }
  if (tree === undefined) return;
  if (run.generation !== undefined && await differsFrom(tree, run.generation)) {
    throw new Exit(
      "failed",
      "Nothing was undone: the configuration has changed since, as lux9 rollback --list shows. " +
        "lux9 undo --force takes all of those changes back too, and grants every right again that they withdrew",
    );
  }
  const changed = await changesIn(tree, run, afterOf(run), "@now");
  if (changed.length > 0) {
    refuse(`${changed.slice(0, 3).join(", ")}${changed.length > 3 ? " and more" : ""} changed since`);
  }
}

/** Undoing a later plan makes a new generation with the same text, so numbers alone do not tell. */
async function differsFrom(tree: Tree, generation: number): Promise<boolean> {
  const current = await generationOf(tree);
  if (current === generation) return false;
  const textOf = (number: number) =>
    ignoreErrno(["ENOENT"], tree.readText(`/configuration/texts/${number}.yaml`));
  return await textOf(current) !== await textOf(generation);
}

function list(runs: readonly Run[], json: boolean | undefined): void {
  const rows = runs.map(({ time, command, steps }, i) => ({
    number: i + 1,
    time,
    command,
    undoable: steps.length > 0,
    steps,
  }));
  if (json) return printJson(rows);
  if (rows.length === 0) return printLines(["There is nothing to undo"]);
  printTable(
    rows.map((
      row,
    ) => [
      String(row.number),
      momentText(row.time),
      escapeText(row.command) + (row.undoable ? "" : " (cannot be undone)"),
    ]),
  );
}

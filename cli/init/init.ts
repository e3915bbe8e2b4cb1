import { resolve } from "node:path";
import type { Command } from "../base/command_line/command.ts";
import { reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, isHome, USUAL_HOME } from "../base/home.ts";
import { agrees, askAtTerminal, choicesOf } from "./questions.ts";
import { secondsOf } from "../base/command_line/option_values.ts";
import { meshIdentityIn } from "../mesh/joining.ts";
import { declarationOf, declaredChoices, type Flags } from "./declaration.ts";
import { homeFiles, recordDeclared, repeatedConfig } from "./repeated_config.ts";
import { shortPath } from "./short_path.ts";
import { plannedChanges, type Report, type Step, stepsFor } from "./steps.ts";
import { type Survey, survey } from "./survey.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { print, printJson, printLines, printTable, shellWord, visible } from "../base/output.ts";
import { progress, styled } from "../base/terminal/mod.ts";
import { wrapped } from "../base/terminal/wrap.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";

interface Options extends Flags {
  home?: string;
  yes?: boolean;
  json?: boolean;
}

export function define(command: Command): void {
  command
    .option("--home <dir>", `the node's data directory ${USUAL_HOME}`)
    .option("-y, --yes", "take the defaults, and ask nothing")
    .option("--found <mesh>", "create this mesh, unless the node is in it")
    .option("--join <file>", "join with the invitation in this file; - is the standard input")
    .option("--name <node>", "the name of this node in the mesh (default: the name of this machine)")
    .option("--config <file>", "apply this file as lux9.yaml")
    .option("--wait <time>", "how long to wait for the inviting node (default: 10m)", secondsOf)
    .option("--json", "as JSON, which says whether anything changed")
    .details(`
Looks at the machine, asks a few questions, shows its plan and applies it.
It offers to keep the history of your folders, and to back them up. Run it again
to add more.

--yes serves Documents, Pictures and Music without history, serves the web UI to
this machine, and starts the node now and at boot. With --found, --join or
--config, it adds no folder and no web UI.

Examples:
  lux9 init
  lux9 init --yes
  lux9 init --yes --name pi --join invitation.txt --config pi.yaml --json`)
    .action(init);
}

const UNCONFIRMED = "Nothing was changed: pass --yes, or run the command in a terminal";

async function init({ home: option, yes, json, ...flags }: Options): Promise<void> {
  const home = homeOf(option);
  const declaration = await declarationOf(flags);
  // `deploy` without a configuration passes the home's own file, which declares nothing.
  const repeated = declaration?.yaml !== undefined && resolve(flags.config!) !== resolve(home, "lux9.yaml")
    ? await repeatedConfig(homeFiles(home), declaration.yaml)
    : undefined;
  const yaml = repeated?.text ?? declaration?.yaml;
  const found = await survey(home, yaml);
  progress.end();
  if (!json) printSurvey(found);
  const isAsking = !yes && !json && Deno.stdin.isTerminal();
  if (isAsking && !declaration) {
    print("sync:  keeps a folder's history, so that you can restore files and back them up.");
    print("       The folder takes twice its size, and a mesh shares it.");
    print("serve: only shows the folder in the tree, without history or backup.");
    print("Press Enter to take the answer in brackets.\n");
  }
  const report: Report = {
    steps: [],
    notes: [...repeated?.notes ?? []],
    withheld: repeated?.withheld,
    kept: repeated?.kept,
  };
  const choices = declaration
    ? declaredChoices(found, { ...declaration, yaml }, report)
    : choicesOf(found, isAsking ? askAtTerminal : () => "", isAsking ? "sync" : "serve");
  const record = () => repeated && recordDeclared(homeFiles(home), declaration!.yaml!);
  const steps = stepsFor(found, choices, report, json, record);
  if (yes && choices.config === undefined) await record();
  if (!yes && choices.config !== undefined) report.notes.push(...await plannedChanges(home, choices.config));
  if (json) return await applyForJson(found, steps, report, yes);
  const printNotes = () => printLines(report.notes.splice(0).map((line) => visible(line)));
  printNotes();
  if (steps.length === 0) return print("There is nothing to do: the node runs");
  print(`${isAsking ? "\n" : ""}The plan:`);
  printLines(steps.flatMap(({ text }, i) => numbered(`${i + 1}.`, text)));
  print("");
  if (!yes && !isAsking) throw new Exit("usage", UNCONFIRMED);
  if (isAsking && !agrees(askAtTerminal, "Apply it?", true)) throw new Exit("failed", "Nothing was changed");
  for (const [i, step] of steps.entries()) {
    if (choices.phone && i === steps.length - 1) printNext(home, choices.page || found.listeners.length > 0);
    await apply(step, i, steps.length);
    printNotes();
    if (isAsking && step.pause) prompt(step.pause);
  }
  if (!choices.phone) printNext(home, choices.page || found.listeners.length > 0);
}

/** Prints the report after a failure too, since it may hold the only copy of the recovery key. */
async function applyForJson(
  found: Survey,
  steps: readonly Step[],
  report: Report,
  yes?: boolean,
): Promise<void> {
  const pending = steps.map(({ text }) => text);
  try {
    if (!yes && steps.length > 0) throw new Exit("usage", UNCONFIRMED);
    for (const { text, run } of steps) {
      if (await run() !== false) report.steps.push(text);
      pending.shift();
    }
  } finally {
    const changed = report.steps.length > 0;
    printJson({
      changed,
      ...report,
      pending,
      ...changed ? await meshIdentityIn(found.home) : found.standing,
    });
  }
}

function printSurvey({ home, isRunning, isInMesh, freeBytes, address, unit }: Survey): void {
  const state = !isHome(home)
    ? "new"
    : `${isRunning ? "running" : "stopped"}${isInMesh ? ", in a mesh" : ""}`;
  printTable([
    ["node", `${visible(shortPath(home))} (${state})`],
    ["disk", `${bytesText(freeBytes)} free`],
    ["network", address ?? "no private address, so no phone can be linked"],
    [
      "at boot",
      unit ? unit.isEnabled ? `${unit.name} starts it` : "systemd can start it" : "no systemd for this user",
    ],
    ["mounting", fuseMissing() === undefined ? "FUSE is ready" : "FUSE is not ready: see lux9 doctor"],
  ]);
  print("");
}

async function apply({ text, run }: Step, index: number, count: number): Promise<void> {
  printLines(numbered(`${index + 1}/${count}`, text).map((line) => styled("bold", line)));
  try {
    await run();
  } catch (thrown) {
    const kept = index === 0 ? "" : "The steps before it are done. ";
    throw new Exit("failed", `${reasonOf(thrown)}. ${kept}Run lux9 init again for the rest`);
  }
}

function numbered(label: string, text: string): string[] {
  return wrapped(visible(text), 74).map((line, i) => `${(i === 0 ? label : "").padStart(5)} ${line}`);
}

function printNext(home: string, hasPage: boolean): void {
  const own = home === homeOf(undefined) ? "" : ` --home ${visible(shellWord(home))}`;
  print("\nThe node runs. Next:");
  printTable([
    ...hasPage ? [["", `lux9 open${own}`, "your files in a browser"]] : [],
    ["", `lux9 top${own}`, "what the node does"],
    ["", `lux9 advise${own}`, "what needs attention"],
  ]);
  print("");
}

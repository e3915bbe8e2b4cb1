import type { Command } from "../command_line/command.ts";
import { reasonOf } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { homeOf, isHome, USUAL_HOME } from "../home.ts";
import { agrees, askAtTerminal, wishesOf } from "./questions.ts";
import { shortPath } from "./short_path.ts";
import { type Step, stepsFor } from "./steps.ts";
import { type Survey, survey } from "./survey.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { print, printLines, printTable, shellWord, visible } from "../output.ts";
import { progress, styled } from "../terminal/mod.ts";
import { wrapped } from "../terminal/wrap.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";

export function define(command: Command): void {
  command
    .option("--home <dir>", `the node's home ${USUAL_HOME}`)
    .option("-y, --yes", "take the defaults, and ask nothing")
    .details(`
Looks at the machine, asks a few questions, shows its plan and applies it.
The defaults serve Documents, Pictures and Music, serve the web page to this
machine, and start the node now and at each login. Run it again to add more.

Examples:
  lux9 init
  lux9 init --yes`)
    .action(init);
}

async function init({ home: option, yes }: { home?: string; yes?: boolean }): Promise<void> {
  const home = homeOf(option);
  const found = await survey(home);
  progress.end();
  printSurvey(found);
  const isAsking = !yes && Deno.stdin.isTerminal();
  if (isAsking) {
    print("serve: the tree shows a folder as it is. sync: the node also keeps a copy with");
    print("history, which a mesh shares. Enter takes the answer in brackets.\n");
  }
  const wishes = wishesOf(found, isAsking ? askAtTerminal : () => "");
  const steps = stepsFor(found, wishes);
  if (steps.length === 0) return print("There is nothing to do: the node runs");
  print(`${isAsking ? "\n" : ""}The plan:`);
  printLines(steps.flatMap(({ text }, i) => numbered(`${i + 1}.`, text)));
  print("");
  if (!yes && !isAsking) {
    throw new Exit("usage", "Nothing was changed: pass --yes, or run the command in a terminal");
  }
  if (isAsking && !agrees(askAtTerminal, "Apply it?", true)) throw new Exit("failed", "Nothing was changed");
  for (const [i, step] of steps.entries()) {
    if (wishes.phone && i === steps.length - 1) printNext(home, wishes.page || found.listeners.length > 0);
    await apply(step, i, steps.length);
    if (isAsking && step.pause) prompt(step.pause);
  }
  if (!wishes.phone) printNext(home, wishes.page || found.listeners.length > 0);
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
      "at login",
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

import type { Command } from "../base/command_line/command.ts";
import { adviceFor, type Finding, muteFinding, readAdvice } from "../../faces/client/advice/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { findingLines } from "./finding_lines.ts";
import { Exit } from "../base/exit.ts";
import { type Level, withLevel } from "../base/command_line/level.ts";
import { print, printJson, printLines, warn } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

interface Options extends ConnectAndJsonOptions {
  readonly level: Level;
  readonly all?: boolean;
  readonly mute?: string;
  readonly unmute?: string;
}

export function define(command: Command): void {
  withLevel(withConnectOptions(command), "only the finding and its command", "also its rule and sources")
    .option("--all", "also show muted findings")
    .option("--mute <id>", "hide this finding, or all of this check, from now on")
    .option("--unmute <id>", "show it again")
    .option("--json", "as JSON")
    .details(`
Each finding has its evidence and one command. This command never runs it,
prints nothing when all is well, and exits with 0 in both cases.

Examples:
  lux9 advise
  lux9 advise --level brief
  lux9 advise --mute only-copy:scratch
  lux9 advise --json | jq -r '.findings[].remedy.command'`)
    .action(advise);
}

async function advise({ level, all, mute, unmute, json, ...options }: Options): Promise<void> {
  if (mute !== undefined && unmute !== undefined) {
    throw new Exit("usage", "--mute and --unmute exclude each other");
  }
  const id = mute ?? unmute;
  if (id?.includes("\n")) throw new Exit("usage", "The id of a finding has no line break");
  await using tree = await connectToNode(options);
  if (id !== undefined) {
    await muteFinding(tree, id, mute !== undefined);
    if (!json) return print(`${escapeText(id)} is ${mute === undefined ? "shown again" : "muted"}`);
  }
  const advice = adviceFor(await readAdvice(tree), options);
  if (json) return printJson(advice);
  const { findings, muted } = advice;
  const columns = Deno.stdout.isTerminal() ? Deno.consoleSize().columns || 80 : Infinity;
  const block = (isMuted: boolean) => (finding: Finding) =>
    findingLines(finding, { level, columns, isMuted });
  const blocks = [...findings.map(block(false)), ...all ? muted.map(block(true)) : []];
  printLines(blocks.flatMap((lines, i) => i > 0 && level !== "brief" ? ["", ...lines] : lines));
  for (const [reason, checks] of Map.groupBy(advice.unchecked, ({ reason }) => reason)) {
    warn(`Could not check ${checks.map(({ check }) => check).join(", ")}: ${reason}`);
  }
  if (advice.unchecked.length > 0) throw new Exit("failed", "");
}

import type { Command } from "../base/command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { statusLines, type UpdateStatus } from "../../services/update/roll/mod.ts";
import { Exit } from "../base/exit.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import {
  type ConnectAndJsonOptions,
  type ConnectOptions,
  connectToNode,
  withConnectOptions,
} from "../base/connect.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { compareVersions } from "../../node/releases/manifest/mod.ts";
import { versionsFolder } from "../../node/home/mod.ts";
import { exists } from "../../os/mod.ts";
import { homeOf } from "../base/home.ts";
import { rollBackStopped } from "./stopped_rollback.ts";
import { updateStatus } from "./update_status.ts";

const POLL_MS = 500;
/** How long `--wait` bears a node that does not answer: it may be the one that restarts. */
const AWAY_MS_MAX = 300_000;

interface Options extends ConnectAndJsonOptions {
  canary?: string;
  wait?: boolean;
}

export function define(command: Command): void {
  command.details(`
A node takes part once its lux9.yaml has update: {channel: stable}. It unpacks
a release beside the running version, and goes back by itself unless the new
one passes a health gate. Nodes take turns. All but status need an admin.

Examples:
  lux9 update roll 0.7.0 --canary beta
  lux9 update status
  lux9 update rollback`);
  const subcommand = (name: string, summary: string, help: string) =>
    withConnectOptions(
      command.command(name).summary(summary).description(summary[0].toUpperCase() + summary.slice(1)),
    )
      .option("--json", "print the status as JSON")
      .details(`\n${help}`);
  const waitHelp = "return when all nodes that are there have followed; exit with 1 if it stops";

  subcommand(
    "roll",
    "update one node to a release, then the others in turn",
    `It does not wait for the lag of a channel. The first failure stops the roll;
the same command tries again.

Examples:
  lux9 update roll 0.7.0 --canary beta
  lux9 update roll 0.7.0 --wait`,
  )
    .argument("<version>", "as in lux9 release list")
    .option("--canary <node>", "the node that tries it first (default: one that is there, and no voter)")
    .option("--wait", waitHelp)
    .option(...DRY_RUN)
    .action((version: string, options: Options) =>
      give(["roll", version, ...options.canary === undefined ? [] : [options.canary]], options)
    );
  subcommand("status", "show the roll, and the version of each node", "Examples:\n  lux9 update status")
    .action((options: Options) => give([], options));
  subcommand(
    "pause",
    "let no further node update",
    "A trial that has begun goes on. Channels pause too.\n\nExamples:\n  lux9 update pause",
  ).action((options: Options) => give(["pause"], options));
  subcommand("resume", "go on after a pause", "Examples:\n  lux9 update resume")
    .action((options: Options) => give(["resume"], options));
  subcommand(
    "abort",
    "end the roll, and have channels skip its version",
    "A node on trial goes back. Updated nodes stay, until lux9 update rollback.\n\nExamples:\n  lux9 update abort",
  ).option(...DRY_RUN).action((options: Options) => give(["abort"], options));
  subcommand(
    "rollback",
    "take the nodes with the newest version back to their previous one",
    `Each keeps the settings that the previous version can read. If no node runs
here, only this one goes back. It is refused after a storage migration.

Examples:
  lux9 update rollback --wait`,
  )
    .option("--wait", waitHelp)
    .option(...DRY_RUN)
    .action(rollBack);
}

async function rollBack(options: Options): Promise<void> {
  if (options.addr === undefined && exists(`${versionsFolder(homeOf(options.home))}/state.json`)) {
    await using tree = await connectToNode(options).catch(() => undefined);
    if (tree === undefined) return await rollBackStopped(homeOf(options.home), options);
  }
  await give(["rollback"], options);
}

/** Gives the order, if any, and prints the status. */
async function give(words: readonly string[], { json, wait, canary: _, ...options }: Options): Promise<void> {
  if (words.length > 0) {
    await using tree = await connectToNode(options);
    await order(tree, ["update", ...options.dryRun ? ["check"] : [], ...words], "/ctl");
  }
  let status = await updateStatus(options);
  if (options.dryRun) return would(effectsOf(words, status), json);
  if (wait) {
    if (status.warning) warn(status.warning);
    await follow(options, json ? () => {} : print);
    status = await updateStatus(options);
  }
  if (json) printJson(status);
  else for (const line of statusLines(status)) print(visible(line));
  if (wait && (status.roll === undefined || status.roll.state === "stopped")) {
    throw new Exit("failed", status.roll?.reason ?? "The roll was aborted");
  }
}

/** The effects of an order that the node has checked. */
function effectsOf([kind, wanted]: readonly string[], { nodes, roll }: UpdateStatus): string[] {
  if (kind === "abort") {
    return [
      `end the roll of ${nodes.find(({ trying }) => trying)?.trying ?? roll?.version}, and skip that version`,
    ];
  }
  if (kind === "roll") {
    return nodes.filter(({ version }) => compareVersions(version, wanted) < 0)
      .map(({ name, version }) => `update ${name} from ${version} to ${wanted}`);
  }
  const newest = nodes.map(({ version }) => version).sort(compareVersions).at(-1);
  return nodes.filter(({ version, noWayBack }) => version === newest && noWayBack === undefined)
    .map(({ name }) => `take ${name} back from ${newest} to its previous version`);
}

async function follow(options: ConnectOptions, say: (line: string) => void): Promise<void> {
  const said = new Map<string, string>();
  for (let heardMs = performance.now();; await pause(POLL_MS)) {
    const read = await updateStatus(options).catch((thrown) => {
      if (performance.now() - heardMs > AWAY_MS_MAX) throw thrown;
    });
    if (!read) continue;
    heardMs = performance.now();
    const { roll, nodes } = read;
    for (const { name, version, trying, trouble } of nodes) {
      const line = `${name} ${
        trying ? `tries ${trying}` : trouble ? `is delayed: ${trouble}` : `runs ${version}`
      }`;
      if (said.get(name) !== line && (said.has(name) || trying || trouble)) say(visible(line));
      said.set(name, line);
    }
    if (roll === undefined || roll.state === "stopped") return;
    const isAwaited = (name: string, isAway: boolean) =>
      roll.remaining.includes(name) && (!isAway || roll.kind === "roll" && roll.canary === name);
    if (!nodes.some(({ name, isAway, trying }) => trying || isAwaited(name, isAway))) return;
  }
}

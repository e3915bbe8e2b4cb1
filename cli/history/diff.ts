import type { Command } from "../base/command_line/command.ts";
import type { Difference } from "../../state/store/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { print, printJson, visible } from "../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { differencesOf } from "../../faces/client/history/mod.ts";
import { Exit } from "../base/exit.ts";
import { findMoment, TIMES_HELP } from "./moment.ts";

export function defineDiff(command: Command): void {
  withConnectOptions(command)
    .argument("<volume>", "the volume's name")
    .argument("<a>", "a snapshot, or a time")
    .argument("[b]", "a later one (default: the volume as it is now)")
    .option("--json", "as JSON")
    .details(`
It takes as long as the number of changes asks, however large the volume is. A file that is open for writing counts as
it was when it was last closed.

  +  added     -  removed     ~  moved     *  changed, and in what

${TIMES_HELP}

Examples:
  lux9 snapshot diff data yesterday
  lux9 snapshot diff data monday
  lux9 snapshot diff data monday tuesday --json | jq -r '.[].path'`)
    .action(diff);
}

async function diff(
  volume: string,
  a: string,
  b: string | undefined,
  options: ConnectAndJsonOptions,
): Promise<void> {
  const { json, ...connectOptions } = options;
  await using tree = await connectToNode(connectOptions);
  const { snapshots } = await volumeOf(tree, volume);
  const from = await findMoment(tree, volume, a, snapshots);
  const to = b === undefined ? "@now" : await findMoment(tree, volume, b, snapshots);
  const found = await differencesOf(tree, volume, from, to).catch((thrown) => {
    if (b === undefined || errnoOf(thrown) !== Errno.EINVAL) throw thrown;
    throw new Exit("failed", `${visible(a)} is later than ${visible(b)}: name the earlier one first`);
  });
  if (json) return printJson(found);
  if (found.length === 0) {
    return print(`No changes between ${visible(a)} and ${b === undefined ? "now" : visible(b)}`);
  }
  for (const one of found) print(lineOf(one));
}

export function lineOf(one: Difference): string {
  switch (one.kind) {
    case "added":
      return `+ ${visible(one.path)}`;
    case "removed":
      return `- ${visible(one.path)}`;
    case "moved":
      return `~ ${visible(one.path)} (from ${visible(one.from)})`;
    case "changed":
      return `* ${visible(one.path)} (${one.what.join(", ")})`;
  }
}

import type { Command } from "../base/command_line/command.ts";
import { fieldText, momentText } from "../base/text/field_text.ts";
import { printJson, printTable, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import type { CopySeen } from "../../state/store/mod.ts";
import { volumeOf } from "../../faces/client/control/mod.ts";
import { cacheText } from "./cache_text.ts";

export function defineInfo(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 volume info data\n  lux9 volume info data --json | jq .logBytes")
    .action(info);
}

async function info(name: string, { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await using tree = await connectToNode(options);
  const found = await volumeOf(tree, name);
  if (json) return printJson(found);
  const { snapshots, copies, cache, ...rest } = found;
  const rows = Object.entries({
    ...rest,
    ...cache && { cache: cacheText(cache) },
    snapshots: snapshots.length,
    copies: copies.length,
  })
    .map(([key, value]) => [key, fieldText(key, value)]);
  printTable([...rows, ...copies.map((copy) => [`copy ${copy.key}`, wordsOf(copy)])]);
}

function wordsOf({ name, isThis, seen, behind, isLeftOut }: CopySeen): string {
  if (isThis) return "this replica";
  const has = behind === undefined
    ? `added ${momentText(seen)}, not seen since`
    : `${behind === 0 ? "up to date" : `${counted(behind, "record")} behind`} on ${momentText(seen)}`;
  return [name ? visible(name) : "", has, isLeftOut ? "inactive" : ""].filter(Boolean).join(", ");
}

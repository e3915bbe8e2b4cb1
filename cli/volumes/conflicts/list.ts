import type { Command } from "../../base/command_line/command.ts";
import { print, printJson, printTable, visible, warn } from "../../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { conflictsIn } from "../../../faces/client/conflicts/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { ownVersionsText } from "../../../services/folders/texts/own_versions_text.ts";
import { foldersOf } from "../../../services/jobs/folders/folder_files.ts";

interface Options extends ConnectOptions {
  volume?: string;
  json?: boolean;
}

export function defineList(command: Command): void {
  withConnectOptions(command)
    .option("--volume <name>", "only conflicts in this volume")
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 conflicts ls\n  lux9 conflicts ls --json | jq -r '.[].path'")
    .action(list);
}

async function list({ volume, json, ...options }: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const conflicts = await conflictsIn(tree, volume);
  if (json) return printJson(conflicts);
  // Only the owner may list the folders.
  const folders = volume === undefined ? await ignoreErrno(["EACCES", "EPERM"], foldersOf(tree)) ?? [] : [];
  const ownVersions = folders.flatMap((row) => ownVersionsText(row) ?? []);
  for (const text of ownVersions) warn(visible(text));
  if (conflicts.length === 0) {
    return print(`There are no conflicts${ownVersions.length > 0 ? " in the volumes" : ""}`);
  }
  const rows = conflicts.map(({ path, lost, sec, size, node }) => [
    visible(path),
    lost,
    new Date(sec * 1000).toISOString().slice(0, 16),
    bytesText(size),
    ...node === undefined ? [] : [`on ${visible(node)}`],
  ]);
  printTable(rows, [3]);
}

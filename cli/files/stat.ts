import type { Command } from "../base/command_line/command.ts";
import { S } from "../../9p/client_only.ts";
import type { RemoteAttr } from "../../9p/mod.ts";
import { sourcePath } from "../copy/source_path.ts";
import { describe, modeText, typeName } from "../base/text/file_text.ts";
import { locate } from "../base/paths/locate.ts";
import { printJson, printTable, visible } from "../base/output.ts";
import { onPath } from "../base/on_path.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

interface Options extends ConnectOptions {
  follow?: boolean;
  json?: boolean;
}

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<path...>", "the files to show")
    .option("-L, --follow", "follow a symbolic link to its target")
    .option("--json", "as JSON")
    .details(`
Examples:
  lux9 stat /data/notes.md
  lux9 stat /data/notes.md@1042
  lux9 stat --json / | jq .[0].qid`)
    .action(stat);
}

async function stat(given: string[], { follow, json, ...options }: Options): Promise<void> {
  const { paths, connectOptions } = await locate(given, options, { prefersHere: true });
  await using tree = await connectToNode(connectOptions);
  const all: Record<string, unknown>[] = [];
  for (const path of paths) {
    const found = await onPath(path, () => sourcePath(tree, path));
    const attr: RemoteAttr = await onPath(path, () => tree.stat(found, { follow }));
    const isLink = (attr.mode & S.IFMT) === S.IFLNK && tree.client.dialect !== "9P2000";
    const described = describe(path, attr, isLink ? await tree.readlink(found) : undefined);
    all.push(described);
    if (!json) show(attr, described);
  }
  if (json) printJson(all);
}

function show(attr: RemoteAttr, described: Record<string, unknown>): void {
  const { type, version, path } = attr.qid;
  const rows = Object.entries({
    ...described,
    type: typeName(attr.mode),
    mode: `${modeText(attr.mode)} (${described.mode})`,
    qid: `path ${path} version ${version} type 0x${type.toString(16).padStart(2, "0")}`,
  }).map(([key, value]) => [key, visible(String(value))]);
  printTable(rows);
}

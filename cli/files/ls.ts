import type { Command } from "../base/command_line/command.ts";
import { Qt, type Tree } from "../../9p/client_only.ts";
import type { RemoteAttr, RemoteEntry } from "../../9p/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { reasonOf } from "../../os/mod.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { printFolderNotes } from "../copy/translator_notes.ts";
import { Exit } from "../base/exit.ts";
import { shortSize } from "../../lib/text/bytes_text.ts";
import { describe, longRow, nameText, typeName } from "../base/text/file_text.ts";
import { note, print, printJson, printLines, table, visible, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { failureOn } from "../base/on_path.ts";
import { locate } from "../base/paths/locate.ts";

interface Options extends ConnectOptions {
  long?: boolean;
  all?: boolean;
  humanReadable?: boolean;
  recursive?: boolean;
  directory?: boolean;
  time?: boolean;
  size?: boolean;
  reverse?: boolean;
  json?: boolean;
}

/** Attributes that are asked for at a time. */
const ASKED_MAX = 64;

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[path...]", "the paths to list", ["/"])
    .option("-l, --long", "with type, permissions, owner, size and time")
    .option("--human-readable", "with -l: sizes as 12K and 3.4M; also as -lh")
    .option("--all", "with . and ..; also -a, if no address follows it")
    .option("-A, --almost-all", "all files but . and .. (the default)")
    .option("-R, --recursive", "list directories recursively")
    .option("-d, --directory", "list a directory itself, not its contents")
    .option("-t, --time", "sort by time, newest first")
    .option("-S, --size", "sort by size, largest first")
    .option("-r, --reverse", "reverse the order")
    .option("-1", "one name a line (the default)")
    .option("-F, --classify", "a slash behind directories (the default)")
    .option("--json", "as JSON")
    .details(`
Examples:
  lux9 ls /data
  lux9 ls -la /data
  lux9 ls -lhR /data/photos
  lux9 ls -a 'tcp!host!5640' --json /`)
    .action(ls);
}

interface Listed {
  readonly name: string;
  readonly path: string;
  readonly entry?: RemoteEntry;
  readonly attr?: RemoteAttr;
  readonly target?: string;
}

async function ls(given: string[], options: Options): Promise<void> {
  const { paths, connectOptions } = await locate(given, options);
  await using tree = await connectToNode(connectOptions);
  const json: unknown[] = [];
  const withTitles = (paths.length > 1 || options.recursive === true) && !options.directory;
  let failed = 0;
  const fail = (path: string, thrown: unknown) => {
    failed++;
    warn(`${visible(path)}: ${reasonOf(thrown)}`);
  };
  // Pushed in reverse, so that subdirectories are listed before siblings.
  const left = paths.toReversed();
  for (let path = left.pop(); path !== undefined; path = left.pop()) {
    try {
      const listed = await list(tree, path, options, fail);
      if (options.json) listed.forEach((one) => json.push(jsonOf(one)));
      else show(path, listed, withTitles, options);
      // Listing the translators there would lead find and grep -r through the whole tree once for each of them.
      if (/^\/x\/?$/.test(path) && listed.length === 0 && !options.json && Deno.stderr.isTerminal()) {
        note(
          "/x lists nothing. lux9 translator ls shows the names to put after it, as in /x/md2html/data/notes.md",
        );
      }
      if (!options.recursive || options.directory) continue;
      for (const one of listed.filter(isFolderBelow).reverse()) left.push(one.path);
    } catch (thrown) {
      failed++;
      warn(await failureOn(path, thrown));
    }
  }
  if (options.json) printJson(json);
  if (failed > 0) throw new Exit("failed", "");
}

function isFolderBelow({ name, entry }: Listed): boolean {
  return entry !== undefined && (entry.qid.type & Qt.DIR) !== 0 && name !== "." && name !== "..";
}

/** If a listing fails midway, `fail` gets the error and the entries so far are shown. */
async function list(
  tree: Tree,
  path: string,
  options: Options,
  fail: (path: string, thrown: unknown) => void,
): Promise<Listed[]> {
  const { directory, long, json, time, size, all } = options;
  const attr = await tree.stat(path, { follow: !directory });
  if (directory || !(attr.qid.type & Qt.DIR)) {
    return [{ name: path, path, attr, ...await linkTarget(tree, path, attr) }];
  }
  const entries: RemoteEntry[] = [];
  try {
    for await (const entry of tree.list(path)) entries.push(entry);
  } catch (thrown) {
    if (entries.length === 0) throw thrown;
    fail(path, thrown);
  }
  await printFolderNotes(tree, path, attr.mode);
  if (entries.length === 0) await noteEmptyNode(tree, path);
  entries.sort((a, b) => a.name < b.name ? -1 : 1);
  const listed = long || json || time || size
    ? await withAttributes(tree, path, entries)
    : entries.map((entry) => ({ name: entry.name, path: below(path, entry.name), entry }));
  const sorted = inOrder(listed, options);
  if (!all || json) return sorted;
  const above = await tree.stat(`${path}/..`);
  return [
    { name: ".", path, attr },
    { name: "..", path: `${path}/..`, attr: above },
    ...sorted,
  ];
}

/** Another node shows nothing until it exports a path, which looks like a failure to a new user. */
async function noteEmptyNode(tree: Tree, path: string): Promise<void> {
  const name = /^\/n\/([^/]+)\/?$/.exec(path)?.[1];
  if (name === undefined) return;
  // Without a mesh, or without the right to read its status, there is no hint to give.
  const mesh: Pick<MeshStatus, "node" | "members"> | undefined = await tree.readText("/mesh/status.json")
    .then(JSON.parse).catch(() => undefined);
  if (!mesh?.members?.some((member) => member.name === name)) return;
  note(
    visible(
      `${name} exports no files to this node. To offer some, run on ${name}: lux9 mesh allow ${mesh.node} PATH`,
    ),
  );
}

async function withAttributes(tree: Tree, dir: string, entries: readonly RemoteEntry[]): Promise<Listed[]> {
  await using folder = await tree.walk(dir, { follow: true });
  const stat = async (name: string) => {
    const file = await folder.walk([name]);
    return await file.getattr().finally(() => file.letGo());
  };
  return await mapConcurrently(entries, ASKED_MAX, async (entry) => {
    const { name } = entry;
    const path = below(dir, name);
    try {
      const attr = entry.attr ?? await stat(name);
      return { name, path, entry, attr, ...await linkTarget(tree, path, attr) };
    } catch {
      // The file was removed meanwhile, or stat is denied: only its name is known.
      return { name, path, entry };
    }
  });
}

function below(dir: string, name: string): string {
  return `${dir === "/" ? "" : dir}/${name}`;
}

/** By name as they come, else by time or size; equal ones stay by name. */
function inOrder(listed: Listed[], { time, size, reverse }: Options): Listed[] {
  const key = ({ attr }: Listed) => {
    if (attr === undefined) return 0;
    return size ? attr.size : attr.mtimeSec + attr.mtimeNsec / 1e9;
  };
  const sorted = time || size ? listed.toSorted((a, b) => key(b) - key(a)) : listed;
  return reverse ? sorted.toReversed() : sorted;
}

async function linkTarget(tree: Tree, path: string, attr: RemoteAttr): Promise<{ target?: string }> {
  if (typeName(attr.mode) !== "symlink" || tree.client.dialect === "9P2000") return {};
  return { target: attr.target ?? await tree.readlink(path) };
}

function show(
  path: string,
  listed: readonly Listed[],
  withTitle: boolean,
  { long, humanReadable }: Options,
): void {
  if (withTitle) print(`${visible(path)}:`);
  if (long) {
    const sizeText = humanReadable ? shortSize : String;
    const rows = listed.map(({ name, attr, target }) =>
      attr ? longRow(name, attr, target, sizeText) : ["?", "", "", "", "", "", visible(name)]
    );
    printLines(table(rows, [1, 4]));
  } else {
    printLines(
      listed.map(({ name, entry }) =>
        nameText(name, entry?.mode ?? 0) + (entry && entry.qid.type & Qt.DIR ? "/" : "")
      ),
    );
  }
  if (withTitle) print("");
}

function jsonOf({ path, attr, entry, target }: Listed): unknown {
  return attr ? describe(path, attr, target) : { path, type: typeName(entry?.mode ?? 0) };
}

import { setTimeout as sleep } from "node:timers/promises";
import { Qt, type Tree } from "../../../9p/mod.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import { rootCommand } from "../../dispatch.ts";
import { connectToNode } from "../../base/connect.ts";
import { askServers, type ServerRow, volumeOf, volumesOf } from "../../../faces/client/control/mod.ts";
import { type Context, expectedAfter, type Kind } from "./expected.ts";
import { FILES, type Shell } from "./script.ts";
import { parseLine, quoteForBash } from "./shell_line.ts";

/** How long the Tab key waits for a node, ms. */
const ANSWER_MS_MAX = 3000;
const PATHS_MAX = 10_000;

/** The lines of the answer to a script. `replaced` is the end of `line` that bash replaces: it also splits at `:` and `=`. */
export async function complete(shell: Shell, line: string, replaced: string): Promise<string[]> {
  const { words: [, ...typed], word: whole } = parseLine(line);
  const flag = /^--[\w-]+=/.exec(whole)?.[0] ?? "";
  const word = whole.slice(flag.length);
  if (flag) typed.push(flag.slice(0, -1));
  const program = await rootCommand(({ name }) => typed.includes(name));
  const { words = [], kind, files, ...context } = expectedAfter(program, typed, word);
  const names = kind === undefined ? [] : await Promise.race([
    namesOf(kind, word, context).catch(() => []),
    sleep(ANSWER_MS_MAX, []),
  ]);
  // Control characters in a name would reach the terminal.
  const found = [...words, ...names.filter((name) => !/\p{Cc}/u.test(name) && escapeText(name) === name)]
    .filter((one) => one.startsWith(word)).map((one) => flag + one);
  if (found.length === 0) return files ? [FILES] : [];
  if (shell !== "bash") return found;
  const kept = parseLine(line.slice(0, line.length - replaced.length));
  return found.map((one) => quoteForBash(one.split("\t")[0].slice(kept.word.length), kept.quote));
}

async function namesOf(kind: Kind, word: string, { where, operands }: Context): Promise<string[]> {
  await using tree = await connectToNode(where);
  const nameOf = ({ name }: { name: string }) => name;
  switch (kind) {
    case "paths":
      return await pathsOf(tree, word || "/");
    case "volumes":
      return (await volumesOf(tree)).map(nameOf);
    case "snapshots":
      return (await volumeOf(tree, operands[0])).snapshots.map(nameOf);
    case "shares":
      return (await meshStatusOf(tree)).volumes.map(nameOf);
    case "servers":
      return (await askServers<ServerRow[]>(tree, ["ls"])).map(nameOf);
    case "nodes":
      return (await meshStatusOf(tree)).members.map(nameOf);
  }
}

async function pathsOf(tree: Tree, word: string): Promise<string[]> {
  const directory = word.slice(0, word.lastIndexOf("/") + 1);
  const paths: string[] = [];
  for await (const { name, qid } of tree.list(directory || "/")) {
    const path = directory + name;
    if (!path.startsWith(word) || name.startsWith(".") && word === directory) continue;
    // From a part of the names, the shell would insert a prefix that the others lack.
    if (paths.push(qid.type & Qt.DIR ? `${path}/` : path) > PATHS_MAX) return [];
  }
  return paths;
}

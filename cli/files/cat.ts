/** `lux9 cat`: prints files of the tree. Like most commands, it is an ordinary 9P client of the node. */
import type { Command } from "../base/command_line/command.ts";
import { pieces, type Tree } from "../../9p/client_only.ts";
import { NineError } from "../../os/mod.ts";
import { checkOutput } from "../copy/standard_streams.ts";
import { printNotes } from "../copy/translator_notes.ts";
import { versionInstead } from "../copy/source_path.ts";
import { Exit } from "../base/exit.ts";
import { locate } from "../base/paths/locate.ts";
import { printBytes, warn } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { cleanPath } from "../base/tree_paths.ts";
import { failureOn } from "../base/on_path.ts";
import { hidingWarning } from "../base/text/hidden_output.ts";

const loadAgreed = (): Promise<typeof import("../agreed/ask.ts")> =>
  import(import.meta.resolve("../agreed/ask.ts"));

/** Declares the command's arguments, flags and help. */
export function define(command: Command): void {
  withConnectOptions(command)
    .argument("<path...>", "the files to print")
    .option("--final", "of /agreed: ask the voters, and print what is final now")
    .details(`
Examples:
  lux9 cat /status
  lux9 cat /data/notes.md | less
  lux9 cat /data/notes.md@1042       a version that lux9 history lists
  lux9 cat --final /agreed/release`)
    .action(cat);
}

/** Prints each file in turn. Like cat(1), it continues after an error, and fails at the end. */
async function cat(given: string[], options: ConnectOptions & { final?: boolean }): Promise<void> {
  const { paths, connectOptions } = await locate(given, options, { prefersHere: true });
  const agreed = options.final ? await loadAgreed() : undefined;
  for (const path of paths) agreed?.belowAgreed(cleanPath(path), "--final");
  await using tree = await connectToNode(connectOptions);
  let failures = 0;
  for (const path of paths) {
    try {
      await (options.final ? printFinal : printVersion)(tree, path);
    } catch (thrown) {
      failures++;
      warn(await failureOn(path, thrown));
    }
  }
  if (failures > 0) throw new Exit("failed", "");
}

/** Prints a file of `/agreed` as the voters confirm it, since this node's copy may be behind. */
async function printFinal(tree: Tree, path: string): Promise<void> {
  const { ask, belowAgreed } = await loadAgreed();
  const { data } = await ask(tree, { kind: "read", path: belowAgreed(cleanPath(path), "--final") });
  printBytes(Uint8Array.fromBase64(data));
}

/** Prints the file of that name, else the version that `PATH@VERSION` names. */
async function printVersion(tree: Tree, path: string): Promise<void> {
  try {
    return await printFile(tree, path);
  } catch (thrown) {
    return await printFile(tree, await versionInstead(tree, path, thrown));
  }
}

/** Copies a whole file to the standard output, and then prints any notes and warnings about it. */
export async function printFile(tree: Tree, path: string): Promise<void> {
  await using file = await tree.open(path);
  if (file.isDirectory) throw new NineError("EISDIR", "It is a directory: list it with lux9 ls");
  const isOther = await checkOutput(file);
  const attr = await file.getattr();
  const { size } = attr;
  let bytesLeft = isOther || size === 0 ? Infinity : size;
  for await (const piece of pieces(file, { size })) {
    printBytes(piece.subarray(0, bytesLeft));
    bytesLeft -= piece.byteLength;
    if (bytesLeft <= 0) break;
  }
  await printNotes(tree, path, attr);
  // Below /n, the question would cost a round trip to the other node for each folder of the path.
  const warning = attr.qid.version === 0 || cleanPath(path).startsWith("/n/")
    ? undefined
    : await hidingWarning(tree, path);
  if (warning !== undefined) warn(warning);
}

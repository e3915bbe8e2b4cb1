import { Buffer } from "node:buffer";
import type { Command } from "commander";
import { Errno, errnoOf, NineError, pieces, reasonOf, type Tree } from "../../../9p/mod.ts";
import { ask, belowAgreed } from "../../agreed/ask.ts";
import { checkOutput } from "../../copy/standard_streams.ts";
import { sayNotes } from "../../copy/translator_notes.ts";
import { reasonOnPath } from "../../../faces/client/control/mod.ts";
import { Exit } from "../../exit.ts";
import { locate } from "../../mount/mounted_paths.ts";
import { note, printBytes, visible, warn } from "../../output.ts";
import { reach, type Where, withWhere } from "../../reach.ts";
import { cleanPath } from "../../tree_paths.ts";
import { versionPath } from "../../../faces/client/history/mod.ts";

export function define(command: Command): void {
  withWhere(command)
    .argument("<path...>", "the files to print")
    .option("--final", "of /agreed: ask the voters, and print what is final now")
    .addHelpText(
      "after",
      `
Examples:
  lux9 cat /status
  lux9 cat /data/notes.md | less
  lux9 cat /data/notes.md@1042       a version that lux9 history lists
  lux9 cat --final /agreed/release`,
    )
    .action(cat);
}

async function cat(given: string[], options: Where & { final?: boolean }): Promise<void> {
  const { paths, where } = await locate(given, options);
  if (options.final) paths.forEach((path) => belowAgreed(cleanPath(path), "--final"));
  await using tree = await reach(where);
  let failed = 0;
  for (const path of paths) {
    try {
      await (options.final ? printFinal : printVersion)(tree, path);
    } catch (thrown) {
      failed++;
      warn(`${visible(path)}: ${reasonOf(thrown)}`);
      // These two do not say what a translator or a recipe found wrong.
      const isVague = errnoOf(thrown) === Errno.EIO || errnoOf(thrown) === Errno.EINVAL;
      const reason = isVague ? await reasonOnPath(tree, cleanPath(path), thrown) : undefined;
      if (reason !== undefined) note(`    ${reason}`);
    }
  }
  if (failed > 0) throw new Exit("failed", "");
}

async function printFinal(tree: Tree, path: string): Promise<void> {
  const { data } = await ask(tree, { kind: "read", path: belowAgreed(cleanPath(path), "--final") });
  printBytes(Buffer.from(data, "base64"));
}

/** A file of that name comes first, then a version of another. */
async function printVersion(tree: Tree, path: string): Promise<void> {
  try {
    return await printFile(tree, path);
  } catch (thrown) {
    const version = errnoOf(thrown) === Errno.ENOENT ? await versionPath(tree, path) : undefined;
    if (version === undefined) throw thrown;
    return await printFile(tree, version);
  }
}

/** The whole file to the standard output. */
export async function printFile(tree: Tree, path: string): Promise<void> {
  await using file = await tree.open(path);
  if (file.isDirectory) throw new NineError("EISDIR", "It is a directory: list it with lux9 ls");
  const isOther = await checkOutput(file);
  const { size, mode } = await file.getattr();
  let left = isOther || size === 0 ? Infinity : size;
  for await (const piece of pieces(file, { size })) {
    printBytes(piece.subarray(0, left));
    left -= piece.byteLength;
    if (left <= 0) break;
  }
  await sayNotes(tree, path, mode);
}

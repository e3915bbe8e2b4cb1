import type { Command } from "../base/command_line/command.ts";
import { Errno, errnoOf, isLinkTo, isSameLocation, Qt, remoteSide, type Tree } from "../../9p/mod.ts";
import { eachSource, operandsOf } from "../copy/each_source.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import {
  type CopyFlags,
  moveByCopy,
  printCopied,
  type TransferOptions,
  withCopyFlags,
} from "../copy/transfer.ts";
import { baseName, cleanPath, isDirectory } from "../base/tree_paths.ts";
import { machinePathRefusals } from "../base/paths/tree_only.ts";
import { checkConflictClosed } from "./check_conflict_closed.ts";
import { hasDatabaseSize, splitCompanion } from "../../state/store/sqlite_files.ts";
import { loadDatabases } from "../copy/database_copies.ts";

export function define(command: Command): void {
  withCopyFlags(withConnectOptions(command))
    .usage("[options] <source...> <target>")
    .argument(
      "<path...>",
      "the files or directories to move, then the new path; an existing directory receives them under their own names",
    )
    .details(`
If the server cannot rename between the two places, files are copied with all their attributes. The source is removed when the
whole copy is on disk. If an attribute cannot be copied, the source is kept.

Examples:
  lux9 mv /data/draft.md /data/final.md
  lux9 mv /data/final.md /data/notes.md /data/done`)
    .action(mv);
}

async function mv(paths: string[], options: ConnectOptions & CopyFlags): Promise<void> {
  const operands = operandsOf(paths);
  const refusals = await machinePathRefusals(paths, options);
  if (refusals.has(operands.target)) {
    throw new Exit(
      "failed",
      Array.from(refusals.values(), ({ message }) => message).join("\n"),
    );
  }
  await using tree = await connectToNode(options);
  await eachSource(operands, {
    isDirectory: (target) => isDirectory(tree, cleanPath(target)),
    nameOf: baseName,
    copy: (source, onCarried) =>
      refusals.has(source)
        ? Promise.reject(refusals.get(source))
        : move(tree, source, operands.target, { ...options, onCarried }),
  });
}

async function move(
  tree: Tree,
  source: string,
  target: string,
  { clobber, verbose, dryRun, onCarried }: TransferOptions,
): Promise<void> {
  const from = cleanPath(source);
  const asked = cleanPath(target);
  const to = await isDirectory(tree, asked) ? `${asked === "/" ? "" : asked}/${baseName(source)}` : asked;
  const side = remoteSide(tree);
  const places = [{ side, path: from }, { side, path: to }] as const;
  const areBothThere = await side.stat(from) && await side.stat(to);
  if (areBothThere && clobber === false) return;
  // rename(2) would succeed and do nothing, which the user does not expect. mv(1) refuses too.
  if (areBothThere && (await isSameLocation(...places) || await isLinkTo(...places))) {
    throw new Exit("failed", `${visible(from)} and ${visible(to)} are the same file`);
  }
  // A missing source is reported under its own path.
  const { size, qid } = await onPath(from, () => tree.stat(from));
  await checkConflictClosed(tree, to);
  if (qid.type & Qt.DIR) {
    const { confirmEndOfSync }: typeof import("./confirm_end_of_sync.ts") = await import(
      import.meta.resolve("./confirm_end_of_sync.ts")
    );
    await confirmEndOfSync(tree, from, "Moving", { dryRun });
  }
  if (dryRun) {
    return print(`Would move ${visible(from)} to ${visible(to)}${areBothThere ? ", and replace it" : ""}`);
  }
  if (hasDatabaseSize(size) || splitCompanion(from).suffix !== "") {
    const { moveDatabase } = await loadDatabases();
    const suffixes = await onPath(from, () => moveDatabase(...places, tree));
    for (const suffix of verbose ? suffixes : []) printCopied(from + suffix, to + suffix);
    if (suffixes.length > 0) return onCarried?.(suffixes);
  }
  try {
    const rename = () => clobber === false ? tree.renameToFreeName(from, to) : tree.rename(from, to);
    await onPath(to, rename, `${from} to ${to}`);
  } catch (thrown) {
    if (clobber === false && errnoOf(thrown) === Errno.EEXIST) return;
    if (errnoOf(thrown) !== Errno.EXDEV) throw thrown;
    await moveByCopy(tree, ...places);
  }
  if (verbose) printCopied(from, to);
}

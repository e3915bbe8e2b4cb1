import { resolvePath } from "../../os/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { remoteSide } from "../../9p/client/copy/mod.ts";
import { S } from "../../9p/client_only.ts";
import { eachSource, operandsOf } from "../copy/each_source.ts";
import { machineSide } from "../copy/machine_side.ts";
import { copySource } from "./copy_source.ts";
import { printNotes } from "../copy/translator_notes.ts";
import { onPath } from "../base/on_path.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { into, type TransferOptions, transferWithReason, withTransferFlags } from "../copy/transfer.ts";
import { baseName } from "../base/tree_paths.ts";
import { printFile } from "./cat.ts";
import { locate } from "../base/paths/locate.ts";
import { print, visible } from "../base/output.ts";
import type { Tree } from "../../9p/mod.ts";
import { hasDatabaseSize } from "../../state/store/sqlite_files.ts";
import { loadDatabases } from "../copy/database_copies.ts";

export function define(command: Command): void {
  withTransferFlags(withConnectOptions(command))
    .usage("[options] <path...> [target]")
    .argument(
      "<path...>",
      "files or directories of the tree, then the target: a file, a folder that exists, or `-` for the standard output (default for one path: this folder)",
    )
    .details(`
A new file has the permissions of its source, less the bits of the umask. With -r, files and directories keep permissions and
times. A symbolic link is followed; with -r it is copied as a link. PATH@VERSION is a version that lux9 history lists.

Examples:
  lux9 get /data/notes.md
  lux9 get /data/notes.md - | wc
  lux9 get /data/a.csv /data/b.csv .
  lux9 get -r /data/photos ~/Pictures`)
    .action(get);
}

async function get(paths: string[], options: ConnectOptions & TransferOptions): Promise<void> {
  const given = operandsOf(paths.length === 1 ? [...paths, "."] : paths);
  const { paths: sources, connectOptions } = await locate(given.sources, options);
  const operands = { ...given, sources };
  await using tree = await connectToNode(connectOptions);
  if (operands.target === "-") {
    for (const path of operands.sources) {
      const from = await onPath(path, () => copySource(tree, path));
      await onPath(path, () => checkPrintable(tree, from));
      // Reading a queue would take its message.
      if (options.dryRun) print(`Would print ${visible(from)}`);
      else await onPath(path, () => printFile(tree, from));
    }
    return;
  }
  using machine = machineSide();
  const target = { side: machine, path: resolvePath(operands.target) };
  const isInto = async () => (((await machine.stat(target.path, true))?.mode ?? 0) & S.IFMT) === S.IFDIR;
  await eachSource(operands, {
    isDirectory: isInto,
    nameOf: baseName,
    async copy(path, onCarried) {
      const from = await onPath(path, () => copySource(tree, path));
      await transferWithReason(
        tree,
        ["source"],
        { side: remoteSide(tree), path: from },
        await into(target, baseName(path), isInto),
        { ...options, onCarried, ends: { tree, machine } },
      );
      await printNotes(tree, from);
    },
  });
}

async function checkPrintable(tree: Tree, path: string): Promise<void> {
  if (!hasDatabaseSize((await tree.stat(path, { follow: true })).size)) return;
  await (await loadDatabases()).checkStandsAlone({ side: remoteSide(tree), path }, tree);
}

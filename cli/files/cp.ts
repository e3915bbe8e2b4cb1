import type { Command } from "../base/command_line/command.ts";
import { remoteSide } from "../../9p/mod.ts";
import { eachSource, operandsOf } from "../copy/each_source.ts";
import { copySource } from "./copy_source.ts";
import { printNotes } from "../copy/translator_notes.ts";
import { onPath } from "../base/on_path.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { into, type TransferOptions, transferWithReason, withTransferFlags } from "../copy/transfer.ts";
import { baseName, cleanPath, isDirectory } from "../base/tree_paths.ts";
import { locate } from "../base/paths/locate.ts";

export function define(command: Command): void {
  withTransferFlags(withConnectOptions(command))
    .usage("[options] <source...> <target>")
    .argument(
      "<path...>",
      "files or directories of the tree, then the path of the copy; an existing directory receives them under their own names",
    )
    .details(`
A new file has the permissions of its source, less the bits of the umask. With -r, files and directories keep permissions and
times. A symbolic link is followed; with -r it is copied as a link. PATH@VERSION is a version that lux9 history lists.

Examples:
  lux9 cp /data/a.txt /data/b.txt
  lux9 cp /data/a.txt /data/b.txt /data/backup
  lux9 cp -r /data/project /data/backup
  lux9 cp /data/a.txt@1042 /data/old.txt`)
    .action(cp);
}

async function cp(given: string[], options: ConnectOptions & TransferOptions): Promise<void> {
  const { sources } = operandsOf(given);
  const { paths, connectOptions } = await locate(given, options, (i) => ({ changes: i === sources.length }));
  const operands = operandsOf(paths);
  await using tree = await connectToNode(connectOptions);
  const side = remoteSide(tree);
  const target = { side, path: cleanPath(operands.target) };
  const isInto = () => isDirectory(tree, target.path);
  await eachSource(operands, {
    isDirectory: isInto,
    nameOf: baseName,
    async copy(source, onCarried) {
      const to = await into(target, baseName(source), isInto);
      const from = await onPath(source, () => copySource(tree, source));
      await transferWithReason(tree, ["source", "target"], { side, path: from }, to, {
        ...options,
        onCarried,
      });
      await printNotes(tree, from);
    },
  });
}

/** `lux9 put`: copies files of this machine, or the standard input, into the tree. */
import type { Command } from "../base/command_line/command.ts";
import { ignoreErrno, reasonOf, resolvePath } from "../../os/mod.ts";
import { Qt, splitPath } from "../../9p/client_only.ts";
import { remoteSide, syncFile, syncTree } from "../../9p/client/copy/mod.ts";
import type { CopyLocation, Tree } from "../../9p/mod.ts";
import { loadControl } from "../base/load_control.ts";
import { isAgreed } from "../agreed/ask.ts";
import { type AgreedOptions, parseFence, parseVersion, putAgreed } from "../agreed/put_agreed.ts";
import { eachSource, operandsOf } from "../copy/each_source.ts";
import { machineSide, machineSource } from "../copy/machine_side.ts";
import { inputSide } from "../copy/standard_streams.ts";
import { Exit } from "../base/exit.ts";
import { onPath } from "../base/on_path.ts";
import { note } from "../base/output.ts";
import { nodeRemarks } from "../policies/node_remarks.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import {
  INPUT_PATH,
  into,
  transfer,
  type TransferOptions,
  transferWithReason,
  withTransferFlags,
} from "../copy/transfer.ts";
import { cleanPath, isDirectory } from "../base/tree_paths.ts";
import { locate } from "../base/paths/locate.ts";
import { previewWrite } from "../copy/preview.ts";

/** Declares the command's arguments, flags and help. */
export function define(command: Command): void {
  withTransferFlags(withConnectOptions(command))
    .usage("[options] <file...> <target>")
    .argument(
      "<path...>",
      "files or folders of this machine (`-` is the standard input), then the target in the tree; an existing directory receives them under their own names",
    )
    .option("--final", "in /agreed: wait until the change is final")
    .option("--if-version <n>", "in /agreed: only if the file has this version, 0 for no file", parseVersion)
    .option("--fence <lock:fence>", "in /agreed: only if this fence still holds the lock", parseFence)
    .details(`
A new file has the permissions of its source, less the bits of the umask. With -r, files and directories keep permissions and
times. A symbolic link is followed; with -r it is copied as a link.

Examples:
  lux9 put notes.md /data/
  lux9 put *.csv /data/
  date | lux9 put - /data/now
  lux9 put -r ~/Pictures /data
  lux9 put --if-version 7 release /agreed/release`)
    .action(put);
}

/**
 * Copies each source to the last of `paths`. A single file for `/agreed` is sent as one change, so that the
 * voters decide on it as a whole. Everything else goes through `transfer`.
 */
async function put(
  paths: string[],
  options: ConnectOptions & TransferOptions & AgreedOptions,
): Promise<void> {
  const operands = operandsOf(paths);
  const isInput = operands.sources.includes("-");
  if (isInput && operands.sources.length > 1) {
    throw new Exit("usage", "The standard input has no name, so - must be the only source");
  }
  const { clobber, verbose } = options;
  const isRecursive = options.recursive || options.archive || false;
  const waitsForVoters = options.final || options.ifVersion !== undefined || options.fence !== undefined;
  if (waitsForVoters && (isRecursive || options.preserve)) {
    throw new Exit("usage", "--final, --if-version and --fence are for single files, without -r and -p");
  }
  const { paths: [path], connectOptions } = await locate([operands.target], options, { changes: true });
  await using tree = await connectToNode(connectOptions);
  // The progress line would overwrite the user's typing.
  if (isInput && Deno.stdin.isTerminal()) progress.end();
  using machine = machineSide();
  const target = { side: remoteSide(tree), path: cleanPath(path) };
  const isAgreedChange = waitsForVoters ||
    !isRecursive && !options.preserve && await isAgreed(tree, target.path);
  if (isAgreedChange && clobber === false) {
    throw new Exit("usage", "In /agreed, write --if-version 0 instead of -n: all nodes then decide alike");
  }
  if (isInput && options.dryRun) return await previewWrite(target, clobber);
  await using remarks = isAgreedChange || options.dryRun ? undefined : await nodeRemarks(tree, target.path);
  // The remarks include the reason.
  if (remarks) tree.client.amendError = undefined;
  if (isInput && isAgreedChange) return await putAgreed(tree, "-", target.path, options);
  if (isInput) {
    await putInput(tree, { side: await inputSide(machine), path: INPUT_PATH }, target, { clobber, verbose });
    return await makeDurable(tree, [target.path]);
  }
  const isTargetDirectory = () => isDirectory(tree, target.path);
  const nameOf = (file: string) => resolvePath(file).split("/").at(-1)!;
  const copied: string[] = [];
  await eachSource(operands, {
    isDirectory: isTargetDirectory,
    nameOf,
    async copy(file, onCarried) {
      if (isAgreedChange && !options.dryRun) {
        return await putAgreed(
          tree,
          file,
          (await into(target, nameOf(file), isTargetDirectory)).path,
          options,
        );
      }
      const source = await onPath(file, () => machineSource(machine, resolvePath(file), isRecursive));
      const to = await into(target, nameOf(file), isTargetDirectory);
      const settings = { ...options, tree, onCarried, ends: { tree, machine } };
      await (remarks
        ? transfer(source, to, settings)
        : transferWithReason(tree, ["target"], source, to, settings));
      if (!options.dryRun) copied.push(to.path);
    },
  }).finally(() => makeDurable(tree, copied));
}

/** Waits for the disk once for all copies, since the user may delete the sources next. They are in one directory. */
async function makeDurable(tree: Tree, paths: readonly string[]): Promise<void> {
  const [first] = paths;
  // In /agreed that is the job of --final.
  if (first === undefined || await isAgreed(tree, first)) return;
  if (paths.length > 1) return await syncTree(tree, splitPath(first).dir);
  const attr = await ignoreErrno(["ENOENT", "EACCES", "ELOOP"], tree.stat(first, { follow: true }));
  if (attr && attr.qid.type & Qt.DIR) await syncTree(tree, first);
  // A control file stores nothing.
  else if (attr?.qid.version) await syncFile(tree, first);
}

/**
 * Copies the standard input, and prints the node's reason if that fails. Control files are written this way,
 * and only the node's log says why one has refused a command.
 */
async function putInput(
  tree: Tree,
  input: CopyLocation,
  target: CopyLocation,
  options: TransferOptions,
): Promise<void> {
  let failure: unknown;
  try {
    await transfer(input, target, { ...options, tree, onFailure: (thrown) => failure = thrown });
  } catch (thrown) {
    const reason = failure ? await (await loadControl()).reasonOnPath(tree, target.path, failure) : undefined;
    if (reason && !reasonOf(failure).includes(reason)) note(`    ${reason}`);
    throw thrown;
  }
}

import { mkdtemp, rm } from "node:fs/promises";
import { basename, dirname } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { Errno, errnoOf, ignoreErrno, NineError } from "../../os/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { DRY_RUN, would } from "../base/command_line/dry_run.ts";
import { Exit } from "../base/exit.ts";
import { note, print, printJson, visible } from "../base/output.ts";
import { connectToNode, withConnectOptions } from "../base/connect.ts";
import type { Options } from "./report.ts";

const loadArchive = (): Promise<typeof import("./state_archive.ts")> =>
  import(import.meta.resolve("./state_archive.ts"));

/** The node's answer to `check-export`. */
interface Folders {
  readonly home: string;
  /** Where the command and the node hand a state to each other. */
  readonly transfer: string;
  readonly grantedFolders: readonly string[];
}

export function defineExport(command: Command): void {
  withConnectOptions(command)
    .argument("<server>", "its name")
    .argument("<file>", "the tar archive to write or replace")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
The archive has the server's state folder and the result of its save function, both of one moment. For that moment the server
is swapped to its own code: requests wait, and open files stay open. Code, settings and secrets are not exported.

Examples:
  lux9 server export kv ~/server-backups/kv.tar`)
    .action(exportState);
}

export function defineImport(command: Command): void {
  withConnectOptions(command)
    .argument("<server>", "its name; on a new node, add the server first")
    .argument("<file>", "an archive from lux9 server export")
    .option("--json", "as JSON")
    .option(...DRY_RUN)
    .details(`
The server restarts with the archive's state. Its previous state is kept in a folder, which the command names. If the server
cannot start, it gets that state back.

Examples:
  lux9 server import kv ~/server-backups/kv.tar`)
    .action(importState);
}

async function exportState(name: string, file: string, options: Options): Promise<void> {
  const old = await ignoreErrno(["ENOENT"], Deno.lstat(file));
  if (file === "-" || old && !old.isFile) {
    throw new Exit("usage", visible(`${file} is not a regular file: name the archive, as in ${name}.tar`));
  }
  if (!await ignoreErrno(["ENOENT"], Deno.stat(dirname(file)))) {
    throw new NineError("ENOENT", `There is no folder ${dirname(file)}`);
  }
  await using tree = await connectToNode(options);
  const folders = await foldersOf(tree, name);
  if (options.dryRun) {
    return would([`${old ? "replace" : "write"} ${file} with the state of ${name}`], options.json);
  }
  let isCopied = false;
  const answer = await inTransfer(folders, async (folder) => {
    const copied = await askServers<object>(tree, ["export", name, basename(folder)]);
    isCopied = true;
    await (await loadArchive()).packState(folder, file);
    return copied;
  }).catch((thrown) => {
    if (isCopied || errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
    const top = dirname(folders.transfer);
    throw new NineError(
      "ENOSPC",
      `There is no room in ${top} for the copy that an export makes, even of a stopped server. ` +
        `Free some space there, or run lux9 server stop ${name} and copy ${top}/state with cp -a`,
    );
  });
  if (options.json) return printJson({ name, file, ...answer, leftOut: folders.grantedFolders });
  print(visible(`Exported the state of ${name} to ${file}`));
  for (const path of folders.grantedFolders) {
    note(visible(`The archive lacks ${path}, which ${name} may also write: back it up separately`));
  }
}

async function importState(name: string, file: string, options: Options): Promise<void> {
  await using tree = await connectToNode(options);
  const { previous } = await inTransfer(await foldersOf(tree, name), async (folder) => {
    await (await loadArchive()).unpackState(file, folder);
    return await askServers<{ previous?: string }>(tree, [
      options.dryRun ? "check-import" : "import",
      name,
      basename(folder),
    ]);
  });
  if (options.dryRun) return would([`replace the state of ${name} by ${file}, and restart it`], options.json);
  if (options.json) return printJson({ name, previous });
  print(visible(`${name} runs with the state from ${file}. Its previous state stays in ${previous}`));
}

async function foldersOf(tree: Tree, name: string): Promise<Folders> {
  const folders = await askServers<Folders>(tree, ["check-export", name]);
  const home = await ignoreErrno(["ENOENT", "EACCES"], Deno.stat(folders.home));
  // The command empties this folder, so it accepts no other path from the node.
  if (home?.uid === Deno.uid() && folders.transfer.endsWith(`/servers/${name}/transfer`)) return folders;
  throw new NineError(
    "EACCES",
    `Run this command on the node's machine, as the user who owns ${folders.home}`,
  );
}

/** Lends `action` an empty folder. Transfers of one server take turns, and each clears away what an interrupted one has left. */
async function inTransfer<T>({ transfer }: Folders, action: (folder: string) => Promise<T>): Promise<T> {
  await Deno.mkdir(dirname(transfer), { recursive: true, mode: 0o700 });
  using lock = await Deno.open(dirname(transfer));
  await lock.lock(true);
  const clear = () => rm(transfer, { recursive: true, force: true, maxRetries: 3 });
  await clear();
  await Deno.mkdir(transfer, { mode: 0o700 });
  return await action(await mkdtemp(`${transfer}/t`)).finally(clear);
}

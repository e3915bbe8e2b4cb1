import type { Command } from "../base/command_line/command.ts";
import { copyTreeWith, moveTree } from "../../9p/client/copy/mod.ts";
import { Errno, errnoOf, joinPath, reasonOf } from "../../os/mod.ts";
import { S } from "../../9p/client_only.ts";
import type { CopyLocation, CopyOptions, Tree } from "../../9p/mod.ts";
import type { Ends } from "./stream_tree.ts";
import { Exit } from "../base/exit.ts";
import { adviseIfFull, type CopyTarget } from "../base/full_disk.ts";
import { note, print, shellWord, visible, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { interruptible } from "../base/interrupt.ts";
import { loggedReason } from "../base/on_path.ts";
import { previewCopy } from "./preview.ts";
import { Pace } from "../../services/jobs/pace.ts";
import { TreeSize } from "../../services/jobs/tree_size.ts";
import { DatabaseCopies } from "./database_copies.ts";

const loadStreamTree = (): Promise<typeof import("./stream_tree.ts")> =>
  import(import.meta.resolve("./stream_tree.ts"));

const loadSpace = (): Promise<typeof import("./space/transfer_space.ts")> =>
  import(import.meta.resolve("./space/transfer_space.ts"));

/** A smaller file fails as soon as a check for space would. */
const CHECKED_BYTES_MIN = 4 * 1024 * 1024;

/** The path of the standard input as a source. */
export const INPUT_PATH = "/-";

export interface CopyFlags {
  /** False with `-n`. */
  readonly clobber?: boolean;
  readonly verbose?: boolean;
  readonly dryRun?: boolean;
}

export interface TransferOptions extends CopyFlags {
  readonly recursive?: boolean;
  /** Keeps permissions, times, owner and attributes. */
  readonly preserve?: boolean;
  /** Both. */
  readonly archive?: boolean;
  /** Between the machine and a tree, a new directory is copied as one stream. */
  readonly ends?: Ends;
  /** The tree of the remote sides, which knows whether a database is open. */
  readonly tree?: Tree;
  /** Called with the suffixes of the journals that were copied with the source, if that is an SQLite database. */
  onCarried?(suffixes: readonly string[]): void;
  /** Replaces the warning for each file that is copied without an attribute. */
  readonly onLost?: CopyOptions["onLost"];
  /** Called after the warning for a file that has failed. */
  onFailure?(thrown: unknown, path: string): void;
}

/** Adds `-n` and `-v`, as cp(1) and mv(1) have them, and `--dry-run`. */
export function withCopyFlags(command: Command): Command {
  return command
    .option("-n, --no-clobber", "leave existing files as they are")
    .option("-v, --verbose", "name each file when it is done")
    .option("--dry-run", "show the changes without making them");
}

/** Adds those, and the flags that cp, get and put share. */
export function withTransferFlags(command: Command): Command {
  return withCopyFlags(command)
    .option("-r, --recursive", "copy a directory with everything in it")
    .option("-p, --preserve", "keep permissions, times, owner and attributes")
    .option("--archive", "-r -p, and keep hard links, as cp -a");
}

/** The line of `-v`. */
export function printCopied(from: string, to: string): void {
  print(`${visible(from)} -> ${visible(to)}`);
}

/**
 * Copies with a line of progress on a terminal, and goes on after a file that fails. A directory needs `-r`. ^C ends it
 * between two requests.
 */
export async function transfer(
  source: CopyLocation,
  target: CopyLocation,
  options: TransferOptions,
): Promise<void> {
  const recursive = options.recursive || options.archive;
  const keepsAll = options.preserve || options.archive;
  const attr = await source.side.stat(source.path, !recursive);
  const isDirectory = attr !== undefined && (attr.mode & S.IFMT) === S.IFDIR;
  if (isDirectory && !recursive) {
    throw new Exit(
      "usage",
      `${visible(source.path)} is a directory: add -r to copy it with everything in it`,
    );
  }
  if (options.dryRun) return await previewCopy(source, target, { ...options, recursive });
  if (options.tree && (isDirectory || await isLargeAndNew(attr?.size, target))) {
    await (await loadSpace()).checkTransfer(options.tree, source, target);
  }
  using size = isDirectory ? new TreeSize(() => source) : undefined;
  const targetOf = (path: string) => joinPath(target.path, path.slice(source.path.length));
  await shown(async (common) => {
    const how = {
      ...common,
      onLost: options.onLost ?? common.onLost,
      needsOneVersion: true,
      onError(path, thrown) {
        // The standard input has no name of its own.
        if (path === INPUT_PATH) common.onError?.(target.path, thrown);
        else common.onError?.(errnoOf(thrown) === Errno.ENOSPC ? targetOf(path) : path, thrown);
        options.onFailure?.(thrown, path);
      },
      // As cp(1) does, a single file keeps only its mode. A folder is copied with its times too.
      preserve: keepsAll ? "all" : recursive ? true : "mode",
      umask: Deno.umask(),
      contentsOnly: !recursive,
      skipsExisting: options.clobber === false,
      onCopied(path: string): void {
        databases.noteCopied(path);
        if (options.verbose) printCopied(path, targetOf(path));
      },
    } satisfies CopyOptions;
    const databases: DatabaseCopies = new DatabaseCopies(source, target, how, options.tree);
    const streamed = options.ends && isDirectory && !keepsAll
      ? await (await loadStreamTree()).streamTree(options.ends, source, target, how)
      : undefined;
    const { failed } = streamed ?? await copyTreeWith(databases.intercept, source, target, how);
    if (failed + await databases.finish() === 0) return options.onCarried?.(databases.carried);
    throw new Exit("failed", visible(await missingFolderAdvice(target)));
  }, {
    bytesAll: () => size ? size.bytes : attr?.size,
    target: { path: target.path, isLocal: "bulk" in target.side },
  });
}

/** What to do if the target's folder is missing. Empty if it is not. */
async function missingFolderAdvice({ side, path }: CopyLocation): Promise<string> {
  const folder = joinPath(path, "..");
  if (await side.stat(folder, true).then((found) => found !== undefined, () => true)) return "";
  // The name of a mount point or a link stays when what it leads to has gone, and mkdir would refuse it.
  const above = joinPath(folder, "..");
  const beside = await Array.fromAsync(side.entries(above)).catch(() => []);
  if (beside.some(({ name }) => joinPath(above, name) === folder)) {
    return `${folder} leads to a folder that is missing: put that folder back, or mount its disk`;
  }
  return `There is no folder ${folder}: create it with ${side.isRemote ? "lux9 " : ""}mkdir -p ${
    shellWord(folder)
  }`;
}

/** Replacing a file has its own check for space. The copy itself reports a target that cannot be looked at. */
async function isLargeAndNew(size: number | undefined, { side, path }: CopyLocation): Promise<boolean> {
  return (size ?? 0) >= CHECKED_BYTES_MIN &&
    await side.stat(path, false).then((found) => !found, () => false);
}

/** Like `transfer`. If the last failure is vague, it prints the node's reason. `inTree` names the sides that are of `tree`. */
export async function transferWithReason(
  tree: Tree,
  inTree: readonly ("source" | "target")[],
  source: CopyLocation,
  target: CopyLocation,
  options: TransferOptions,
): Promise<void> {
  let last: { thrown: unknown; path: string } | undefined;
  try {
    await transfer(source, target, {
      ...options,
      tree,
      onFailure: (thrown, path) => last = { thrown, path },
    });
  } finally {
    if (last) {
      const paths = {
        source: last.path,
        target: joinPath(target.path, last.path.slice(source.path.length)),
      };
      for (const side of inTree) {
        const reason = await loggedReason(tree, paths[side], last.thrown);
        if (reason !== undefined) note(`    ${reason}`);
      }
    }
  }
}

/** Moves across file systems by copying and removing, with the same progress. */
export async function moveByCopy(tree: Tree, source: CopyLocation, target: CopyLocation): Promise<void> {
  await (await loadSpace()).checkTransfer(tree, source, target);
  await shown(async (common) => {
    if (await moveTree(source, target, common)) return;
    throw new Exit(
      "failed",
      `${visible(source.path)} is kept, as it was not moved completely. Files that it no longer has are in ${
        visible(target.path)
      }`,
    );
  }, { stopped: "Stopped: the source is removed only after the whole copy has arrived" });
}

/** Runs copies with progress and warnings. ^C ends them, and removes the files that are not whole. */
export async function shown(
  copy: (common: CopyOptions) => Promise<void>,
  { stopped = "Stopped: everything copied so far is kept", bytesAll, target }: {
    stopped?: string;
    bytesAll?: () => number | undefined;
    target?: CopyTarget;
  } = {},
): Promise<void> {
  const pace = new Pace();
  await interruptible(() => stopped, async (signal) => {
    await copy({
      signal,
      onProgress: ({ files, bytes }, path) =>
        progress.tell(`${files} files, ${pace.text(bytes, bytesAll?.())}, ${visible(path)}`),
      onError(path, thrown) {
        warn(`${visible(path)}: ${reasonOf(thrown)}`);
        adviseIfFull(thrown, target);
      },
      onLost: (path, what, reason) => warn(`${visible(path)}: copied without ${what}: ${reason}`),
    });
  });
}

/** The destination of a copy: `target/name` if the target is an existing directory, else the target. */
export async function into(
  target: CopyLocation,
  name: string,
  isDirectory: (path: string) => Promise<boolean>,
): Promise<CopyLocation> {
  if (!await isDirectory(target.path)) return target;
  return { side: target.side, path: `${target.path.replace(/\/+$/, "")}/${name}` };
}

/** Keeps the files that `.lux9ignore` excludes out of a one-time copy into a shared volume. */
import { type CopyLocation, type CopySide, S, type Tree } from "../../9p/mod.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { splitGitPath } from "../../lib/git_layout.ts";
import { counted } from "../../lib/text/counted.ts";
import { ignoreErrno, joinPath } from "../../os/mod.ts";
import { isHistoryIgnoredByChance } from "../../services/folders/sync/engine/git/git.ts";
import { BLOCK_BYTES, childOf, split } from "../../services/folders/sync/entry.ts";
import { decodeRules } from "../../services/folders/sync/ignore/decode_rules.ts";
import { holdsRules, IGNORE_FILE, IgnoreRules } from "../../services/folders/sync/ignore/ignore_rules.ts";
import { localRule } from "../../services/volumes/annexes/local_rule.ts";
import { HEAD_BYTES, journalModeOf, splitCompanion } from "../../state/store/sqlite_files.ts";
import { Exit } from "../base/exit.ts";
import { print, visible } from "../base/output.ts";
import { startOf } from "../mesh/merge_volumes.ts";

const SHOWN_NAMES_MAX = 10;

/** The volume that gets the files. `local` are the globs that it is about to get. */
interface Target {
  readonly name: string;
  readonly local?: readonly string[];
}

/** Calls `copy` with a source that lacks the ignored files, and says how many those are. */
export async function copyUnignored<T>(
  tree: Tree,
  source: CopyLocation,
  target: Target,
  copy: (source: CopyLocation) => Promise<T>,
): Promise<T> {
  const { side, ignored } = await withoutIgnored(tree, source, target);
  const result = await copy({ ...source, side });
  if (ignored.size > 0) {
    print(`Left out ${counted(ignored.size, "name")} that ${IGNORE_FILE} excludes: ${namesText(ignored)}`);
  }
  return result;
}

/** For a source that the volume is to replace. Its ignored files would be either shared or gone. */
export async function checkNoneIgnored(tree: Tree, source: CopyLocation, target: Target): Promise<void> {
  const { side, ignored } = await withoutIgnored(tree, source, target);
  const waiting = [source.path];
  for (const dir of waiting) {
    // The copy reports a directory that it cannot read.
    for (
      const { name, isDirectory } of await ignoreErrno(["EACCES"], Array.fromAsync(side.entries(dir))) ?? []
    ) {
      if (isDirectory) waiting.push(joinPath(dir, name));
    }
  }
  if (ignored.size === 0) return;
  throw new Exit(
    "failed",
    `A volume in a folder's place shares all its files, but ${IGNORE_FILE} excludes these in ${
      visible(source.path)
    }: ` +
      `${
        namesText(ignored)
      }. Use --sync instead of --in-place, keep directories on this node with --local GLOB, ` +
      `or change ${IGNORE_FILE}`,
  );
}

/** `ignored` grows as directories are listed. Files that the volume keeps on this node are not left out. */
async function withoutIgnored(
  tree: Tree,
  { side, path: top }: CopyLocation,
  { name, local = [] }: Target,
): Promise<{ side: CopySide; ignored: ReadonlySet<string> }> {
  const present = (await volumesOf(tree)).find((one) => one.name === name)?.local ?? [];
  const isLocal = await localRule([...present, ...local]);
  const ignored = new Set<string>();
  /** A directory is always listed before those in it. */
  const rulesByDir = new Map<string, IgnoreRules | undefined>();

  async function isIgnored(rules: IgnoreRules, path: string, isDirectory: boolean): Promise<boolean> {
    if (isLocal?.(`/${isDirectory ? path : split(path)[0]}`)) return false;
    const { database, suffix } = splitCompanion(path);
    // A journal goes with its database, whatever the rules say about its own name.
    if (suffix !== "" && !isDirectory && await isDatabase({ side, path: joinPath(top, database) })) {
      return rules.ignores(database, false);
    }
    return rules.ignores(path, isDirectory) &&
      !isHistoryIgnoredByChance(splitGitPath(path, top), rules, path, isDirectory);
  }

  const entries: CopySide["entries"] = async function* (path, signal) {
    const dir = path.slice(top.length).replace(/^\/+/, "");
    const all = await Array.fromAsync(side.entries(path, signal));
    let rules = dir === "" ? undefined : rulesByDir.get(split(dir)[0]);
    for (const name of all.map(({ name }) => name).filter(holdsRules).sort().reverse()) {
      rules = new IgnoreRules(await readRules({ side, path: joinPath(path, name) }), dir, rules);
    }
    if (rules) rulesByDir.set(dir, rules);
    for (const entry of all) {
      const below = childOf(dir, entry.name);
      if (rules && await isIgnored(rules, below, entry.isDirectory)) ignored.add(below);
      else yield entry;
    }
  };
  return { side: { ...side, entries }, ignored };
}

async function isDatabase(file: CopyLocation): Promise<boolean> {
  const head = await ignoreErrno(["EACCES"], startOf(file, HEAD_BYTES));
  return head !== undefined && journalModeOf(head) !== undefined;
}

/** Refuses the same files as a synced folder does. */
async function readRules(file: CopyLocation): Promise<string> {
  const attr = await file.side.stat(file.path, false);
  if (attr && ((attr.mode & S.IFMT) === S.IFLNK || attr.size > BLOCK_BYTES)) {
    throw new Exit(
      "failed",
      `${visible(file.path)} must be a regular file of at most 1 MiB: replace it with one`,
    );
  }
  return decodeRules(await startOf(file, BLOCK_BYTES));
}

export function namesText(paths: ReadonlySet<string>): string {
  const more = paths.size > SHOWN_NAMES_MAX ? ` and ${paths.size - SHOWN_NAMES_MAX} more` : "";
  return visible([...paths].sort().slice(0, SHOWN_NAMES_MAX).join(", ")) + more;
}

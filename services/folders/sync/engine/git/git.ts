/** The parts of a git repository that need care. */
import {
  ESSENTIAL,
  type GitPath,
  HISTORY,
  PACKABLE,
  SCRATCH,
  splitGitPath,
  STATE,
} from "../../../../../lib/git_layout.ts";
import { childOf, parseTime, split } from "../../entry.ts";
import type { Entry, Side } from "../../types.ts";
import { findInTree } from "../find_in_tree.ts";
import type { IgnoreRules } from "../../ignore/ignore_rules.ts";
import type { Pass } from "../pass.ts";

export function gitPathOf({ options: { disk } }: Pass, path: string): GitPath | undefined {
  return splitGitPath(path, disk.root);
}

/** A lock or temporary file of a running git. On another node, a lock would stop git for as long as this node is away. */
export function isGitScratch(pass: Pass, path: string): boolean {
  const git = gitPathOf(pass, path);
  return git !== undefined && SCRATCH.test(git.rest);
}

/**
 * Whether a deletion on this side looks like git's own: the repository is still there, and a deleted object is no newer
 * than a pack. A held ref would hide its packed successor, and a held `MERGE_HEAD` would leave a merge unfinished.
 */
export async function isGitCleanup(pass: Pass, path: string, side: Side): Promise<boolean> {
  const git = gitPathOf(pass, path);
  if (git === undefined) return false;
  if (SCRATCH.test(git.rest)) return true;
  const isState = STATE.test(git.rest);
  if (!isState && !PACKABLE.test(git.rest)) return false;
  const packedSec = await pass.lastPacks.getOrInsertComputed(
    `${side} ${git.dir}`,
    () => lastPackSec(pass, git.dir, side),
  );
  if (packedSec === undefined) return false;
  const { index } = pass.options;
  return isState || [path, ...index.children(path).map(([name]) => childOf(path, name))].every((one) => {
    const base = index.get(one)!;
    return base.kind === "directory" || parseTime(base[side].mtime).sec <= packedSec;
  });
}

/** Whether the history of a synced repository is ignored for its name alone, as a pack's index is by LaTeX's `*.idx`. */
export function isIgnoredByChance(
  pass: Pass,
  rules: IgnoreRules,
  path: string,
  isDirectory: boolean,
): boolean {
  return isHistoryIgnoredByChance(gitPathOf(pass, path), rules, path, isDirectory);
}

/** The same outside a pass. `git` is the path's place in its repository. */
export function isHistoryIgnoredByChance(
  git: GitPath | undefined,
  rules: IgnoreRules,
  path: string,
  isDirectory: boolean,
): boolean {
  return git !== undefined && HISTORY.test(git.rest) &&
    !rules.ignores(childOf(git.dir, "HEAD"), false) &&
    rules.ignores(childOf(git.dir, split(path)[1]), isDirectory) && !rules.ignoresByPath(path, isDirectory);
}

export function noteSentObject({ options: { index } }: Pass, { dir, rest }: GitPath): void {
  index.setMeta(`sent object ${dir}`, rest);
}

/**
 * Whether the tree's deletion may take files that this folder's commits need. A gc or a removal that knew of those
 * commits has also deleted the last object that was sent from here.
 *
 *     A: deletes a branch, and prunes its commits
 *     B: commits to that branch
 *     Both show: the branch, with all its commits
 */
export async function isNeededByCommits(pass: Pass, path: string): Promise<boolean> {
  const git = gitPathOf(pass, path);
  const sent = git && pass.options.direction === "both" && pass.options.index.meta(`sent object ${git.dir}`);
  if (!git || !sent) return false;
  const isAtStake = PACKABLE.test(git.rest) || !await findInTree(pass, childOf(git.dir, "HEAD"));
  return isAtStake && await findInTree(pass, childOf(git.dir, sent)) !== undefined;
}

/** The time of the newest pack. Undefined if git would not take the directory for a repository. */
async function lastPackSec(pass: Pass, dir: string, side: Side): Promise<number | undefined> {
  const top = await list(pass, dir, side);
  if (!ESSENTIAL.every((name) => top.has(name))) return undefined;
  const hasPacks = (await list(pass, childOf(dir, "objects"), side)).has("pack");
  const packs = hasPacks ? [...await list(pass, childOf(dir, "objects/pack"), side)] : [];
  return packs.reduce(
    (last, [name, entry]) =>
      entry && name.endsWith(".pack") ? Math.max(last, parseTime(entry.mtime).sec) : last,
    -Infinity,
  );
}

async function list(
  { options: { disk, tree } }: Pass,
  dir: string,
  side: Side,
): Promise<ReadonlyMap<string, Entry | undefined>> {
  if (side === "tree") return await tree.list(dir);
  return new Map([...disk.list(dir)].map((name) => [name, disk.stat(childOf(dir, name))]));
}

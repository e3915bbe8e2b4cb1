import { namesOf, S, type Tree } from "../../9p/mod.ts";
import { HISTORY, splitGitPath } from "../../lib/git_layout.ts";
import { ignoreErrno, isWithin, joinPath } from "../../os/mod.ts";
import { decodeRules, IGNORE_FILE, IgnoreRules, splitCompanion } from "../folders/sync/mod.ts";
import { attempt, Disk } from "../folders/sync/disk/disk.ts";
import { CACHE_TAG, Exclusions } from "../folders/sync/ignore/exclusions.ts";
import { counted } from "../../lib/text/counted.ts";
import type { FolderRow } from "../folders/settings.ts";

export interface Asker {
  /** It runs on the node's machine, and so can read the folders. */
  readonly isOnNode: boolean;
  /** Advice then names the web UI's controls in place of commands. */
  readonly isWebUi?: boolean;
  /** Quotes the arguments of a suggested command. */
  argumentsText(words: readonly string[]): string;
}

/** Says which restored paths a synced folder leaves out. Such a folder is in sync, but the user has not got the file. */
export async function ignoredText(
  tree: Tree,
  rows: readonly FolderRow[],
  paths: readonly string[],
  { isOnNode, isWebUi, argumentsText }: Asker,
): Promise<string | undefined> {
  for (const row of rows) {
    const known = new Map<string, IgnoreRules>();
    // The volume may have rules that the folder has not accepted yet.
    const readRules = async (dir: string) =>
      decodeRules(
        row.unconfirmed && isOnNode
          ? await Deno.readFile(joinPath(row.folder, dir, IGNORE_FILE))
          : await tree.readFile(joinPath(row.path, dir, IGNORE_FILE)),
      );
    const ignored: string[] = [];
    for (const path of paths.filter((path) => isWithin(path, row.path))) {
      if (await isIgnored(tree, row, path, known, readRules) || await isExcluded(tree, row, path)) {
        ignored.push(path);
      }
    }
    if (ignored.length === 0) continue;
    const others = ignored.length > 1 ? ` and ${counted(ignored.length - 1, "other name")}` : "";
    const cause = `a rule in ${IGNORE_FILE}${row.backup ? " or an exclusion" : ""} of ${row.folder}`;
    return `Only the volume has ${ignored[0]}${others} back, because of ${cause}. ` +
      (isWebUi
        ? "Download it for a copy"
        : `For a copy: lux9 get -r ${argumentsText([ignored[0], "TARGET"])}`);
  }
}

/** Whether the settings of a backup folder leave out the path. */
async function isExcluded(tree: Tree, row: FolderRow, path: string): Promise<boolean> {
  const exclusions = new Exclusions(row.backup);
  // The node may run on another machine.
  using disk = exclusions.excludesCaches ? attempt(() => new Disk(row.folder)) : undefined;
  let dir = "";
  for (const name of namesOf(path.slice(row.path.length))) {
    if (disk && name !== CACHE_TAG && exclusions.isCache(disk, dir)) return true;
    dir = dir === "" ? name : `${dir}/${name}`;
    if (exclusions.patterns && await matches(tree, row, exclusions.patterns, dir)) return true;
  }
  return false;
}

/** `known` keeps the rules of each directory that has been read. */
async function isIgnored(
  tree: Tree,
  row: FolderRow,
  path: string,
  known: Map<string, IgnoreRules>,
  readRules: (dir: string) => Promise<string>,
): Promise<boolean> {
  let rules: IgnoreRules | undefined;
  let dir = "";
  for (const name of namesOf(path.slice(row.path.length))) {
    const inside = dir === "" ? name : `${dir}/${name}`;
    if (!known.has(dir)) {
      const text = await ignoreErrno(["ENOENT", "EISDIR"], readRules(dir));
      known.set(dir, new IgnoreRules(text ?? "", dir, rules, new Exclusions(row.backup).waivesRulesIn(dir)));
    }
    rules = known.get(dir)!;
    if (await matches(tree, row, rules, inside)) return true;
    dir = inside;
  }
  return false;
}

async function matches(tree: Tree, row: FolderRow, rules: IgnoreRules, inside: string): Promise<boolean> {
  // Git's history and the journals of a database are synced despite a rule for their names.
  const isInGit = HISTORY.test(splitGitPath(inside, row.folder)?.rest ?? "");
  const [asFile, asDirectory] = isInGit
    ? [rules.ignoresByPath(inside, false), rules.ignoresByPath(inside, true)]
    : [rules.ignores(splitCompanion(inside).database, false), rules.ignores(inside, true)];
  if (!asFile && !asDirectory) return false;
  const { mode } = await tree.stat(joinPath(row.path, inside), { follow: false });
  return (mode & S.IFMT) === S.IFDIR ? asDirectory : asFile;
}

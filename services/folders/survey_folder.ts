import { HISTORY, splitGitPath } from "../../lib/git_layout.ts";
import { isWithin, joinPath, NineError, reasonOf } from "../../os/mod.ts";
import { splitCompanion } from "../../state/store/sqlite_files.ts";
import { readMounts } from "../../servers/host/mounts/mount_table.ts";
import { linkedDirectory, otherShares } from "./sync/disk/linked_directory.ts";
import { Disk } from "./sync/disk/disk.ts";
import { isTemporary } from "./sync/disk/replacer.ts";
import { childOf, split } from "./sync/entry.ts";
import { CACHE_TAG, Exclusions, rulesOfPatterns } from "./sync/ignore/exclusions.ts";
import { IGNORE_FILE, type IgnoreRules } from "./sync/ignore/ignore_rules.ts";
import { isWorthBackup } from "./sync/ignore/is_worth_backup.ts";
import { rulesIn, ruleTextsIn, syncthingRulesIn } from "./sync/ignore/rule_files.ts";
import type { SyncthingRules } from "./sync/ignore/syncthing_rules.ts";
import type { BackupSettings, Entry } from "./sync/types.ts";

export interface Survey {
  /** Regular files and symlinks. */
  files: number;
  bytes: number;
  /** Paths from the top of the folder. A directory stands for everything in it. */
  readonly leftOut: { readonly path: string; readonly reason: string }[];
  /** The symlinks to directories outside the folder. Only the links are stored. `first` has at most 100 of them. */
  readonly linksOutside: {
    count: number;
    readonly first: { readonly path: string; readonly target: string }[];
  };
  /** The patterns of `backup.exclude` that match no name. Directories that are left out are not searched. */
  readonly unmatchedPatterns: readonly string[];
}

const LINKS_MAX = 100;

interface SurveyOptions {
  /** The real path of the node's home. */
  readonly home?: string;
  readonly backup?: BackupSettings;
  /** Looks only at this directory of the folder, and at those that lead to it. */
  readonly only?: string;
  /** Also finds the files that cannot be read. */
  readonly opensFiles?: boolean;
  /** Gets the text of each ignore file, after those of the directories above it. */
  onRules?(dir: string, text: string): void;
  /** Gets each name that is worth a backup, and the directory whose ignore file keeps it out. */
  onIgnored?(path: string, dir: string): void;
}

interface Rules {
  readonly own?: IgnoreRules;
  readonly syncthing: readonly SyncthingRules[];
}

/** Counts what a folder would send, and names what it would leave out. It blocks, so it is only for commands. */
export function surveyFolder(folder: string, options: SurveyOptions): Survey {
  const { home, backup, only = "", opensFiles, onRules, onIgnored } = options;
  using disk = new Disk(folder);
  const exclusions = new Exclusions(backup);
  const shares = otherShares(readMounts(), folder);
  const privatePath = home?.replace(/(\.encrypted)\/open\/home$/, "$1");
  const survey: Omit<Survey, "unmatchedPatterns"> = {
    files: 0,
    bytes: 0,
    leftOut: [],
    linksOutside: { count: 0, first: [] },
  };
  const unmatched = new Map(backup?.exclude?.map((pattern) => [pattern, rulesOfPatterns([pattern])]));
  const isWanted = (path: string) =>
    only === "" || isWithin(`/${path}`, `/${only}`) || isWithin(`/${only}`, `/${path}`);

  function matches(rules: IgnoreRules | undefined, path: string, { kind }: Entry): boolean {
    const isDirectory = kind === "directory" || kind === "mount";
    if (!rules?.ignores(path, isDirectory)) return false;
    // Git's history and the journals of a database are sent despite a rule for their names.
    if (HISTORY.test(splitGitPath(path, folder)?.rest ?? "")) return rules.ignoresByPath(path, isDirectory);
    const { database } = splitCompanion(path);
    return isDirectory || rules.ignores(database, false) || disk.find(database) === undefined;
  }

  function reasonToSkip(path: string, entry: Entry, { own, syncthing }: Rules): string | undefined {
    if (`${folder}/${path}` === privatePath) return "the node's own data";
    if (matches(exclusions.patterns, path, entry)) return "excluded";
    if (matches(own, path, entry)) {
      const isDirectory = entry.kind === "directory" || entry.kind === "mount";
      if (onIgnored && isWorthBackup(disk, path, entry)) {
        onIgnored(path, own!.directoryIgnoring(path, isDirectory));
      }
      return `ignored by ${IGNORE_FILE}`;
    }
    if (entry.kind === "mount") return "another file system";
    if (entry.kind === "special") return "socket, fifo or device";
    return syncthing.some((rules) => rules.excludes(path)) ? "ignored by Syncthing's rules" : undefined;
  }

  function visit(dir: string, above: Rules): void {
    disk.release();
    const names = disk.list(dir);
    if (names.has(IGNORE_FILE) && disk.stat(childOf(dir, IGNORE_FILE))?.kind === "symlink") {
      throw new NineError("EINVAL", `${IGNORE_FILE} is a symlink: replace it with a copy of the rules`);
    }
    const rules = {
      own: rulesIn(disk, dir, names, above.own, exclusions),
      syncthing: [...above.syncthing, ...syncthingRulesIn(disk, dir, names)],
    };
    for (const text of onRules ? ruleTextsIn(disk, dir, names) : []) onRules!(dir, text);
    const isCache = exclusions.isCache(disk, dir);
    if (isCache) survey.leftOut.push({ path: dir || ".", reason: "cache" });
    for (const name of isCache ? [CACHE_TAG] : [...names].sort()) {
      const path = childOf(dir, name);
      try {
        if (!isTemporary(name) && isWanted(path)) count(path, rules);
      } catch (thrown) {
        if (!(thrown instanceof NineError)) throw thrown;
        survey.leftOut.push({ path, reason: reasonOf(thrown) });
      }
    }
  }

  function count(path: string, rules: Rules): void {
    const entry = disk.find(path);
    if (entry === undefined) return;
    noteMatches(path, entry);
    const reason = reasonToSkip(path, entry, rules);
    if (reason !== undefined) survey.leftOut.push({ path, reason });
    else if (entry.kind === "directory") visit(path, rules);
    else {
      if (opensFiles && entry.kind === "file") disk.open(path)[Symbol.dispose]();
      if (entry.kind === "symlink") noteLink(path);
      survey.files++;
      survey.bytes += entry.size;
    }
  }

  function noteLink(path: string): void {
    const target = linkedDirectory(joinPath(folder, split(path)[0]), disk.readlink(path), shares);
    if (target === undefined || isWithin(target, folder)) return;
    if (survey.linksOutside.count++ < LINKS_MAX) survey.linksOutside.first.push({ path, target });
  }

  function noteMatches(path: string, { kind }: Entry): void {
    const isDirectory = kind === "directory" || kind === "mount";
    if (unmatched.size === 0 || !exclusions.patterns?.hasRuleFor(path, isDirectory)) return;
    for (const [pattern, rules] of unmatched) {
      if (rules.hasRuleFor(path, isDirectory)) unmatched.delete(pattern);
    }
  }

  visit("", { syncthing: [] });
  return { ...survey, unmatchedPatterns: [...unmatched.keys()] };
}

import { isWithin } from "../../../../os/mod.ts";
import { attempt, type Disk } from "../disk/disk.ts";
import { childOf } from "../entry.ts";
import type { BackupSettings } from "../types.ts";
import { IgnoreRules } from "./ignore_rules.ts";

/** By https://bford.info/cachedir/, a regular file of this name that begins with the signature marks its directory as a cache. */
export const CACHE_TAG = "CACHEDIR.TAG";
export const CACHE_SIGNATURE = "Signature: 8a477f597d28d172789f06886806bc55";

/** The names that the settings of a backup folder leave out. No `.lux9ignore` overrides them, since other nodes may write those. */
export class Exclusions {
  readonly patterns: IgnoreRules | undefined;
  readonly excludesCaches: boolean;
  readonly includeIgnored: readonly string[];
  readonly isOfBackup: boolean;

  constructor(backup?: BackupSettings) {
    const { exclude = [], excludeCaches = false, includeIgnored = [] } = backup ?? {};
    this.isOfBackup = backup !== undefined;
    this.includeIgnored = includeIgnored;
    this.patterns = exclude.length > 0 ? rulesOfPatterns(exclude) : undefined;
    this.excludesCaches = excludeCaches;
  }

  /** Whether the user wants the files backed up that this directory's ignore file leaves out. */
  waivesRulesIn(dir: string): boolean {
    return this.includeIgnored.some((top) => isWithin(`/${dir}`, `/${top}`));
  }

  /** Whether everything in the directory is left out. As in tar and restic, the tag itself stays. */
  isCache(disk: Disk, dir: string): boolean {
    return this.excludesCaches && hasCacheTag(disk, dir);
  }
}

/** A tag that cannot be read marks nothing. */
export function hasCacheTag(disk: Disk, dir: string): boolean {
  const path = childOf(dir, CACHE_TAG);
  const head = attempt(() =>
    disk.stat(path)?.kind === "file" ? disk.head(path, CACHE_SIGNATURE.length) : undefined
  );
  return head !== undefined && new TextDecoder().decode(head) === CACHE_SIGNATURE;
}

/** Whether the path is or lies in a `.cache`, which the XDG Base Directory Specification gives to caches. Few of those have a tag. */
export function isNamedCache(path: string): boolean {
  return path.split("/").includes(".cache");
}

export function rulesOfPatterns(patterns: readonly string[]): IgnoreRules {
  // In a list, no pattern is meant as a comment.
  return new IgnoreRules(patterns.map((pattern) => pattern.replace(/^#/, "\\#")).join("\n"), "");
}

/** Reads the ignore files of a folder. */
import { posix } from "node:path";
import { attempt, type Disk } from "../disk/disk.ts";
import { BLOCK_BYTES, childOf } from "../entry.ts";
import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { decodeRules } from "./decode_rules.ts";
import type { Exclusions } from "./exclusions.ts";
import { holdsRules, IGNORE_FILE, IgnoreRules } from "./ignore_rules.ts";
import { hasSyncthingSyntax, SyncthingRules } from "./syncthing_rules.ts";

export const SYNCTHING_FILE = ".stignore";
const SYNCTHING_MARKER = ".stfolder";

/** Adds the rules that a directory with these names has on the disk now. `movedTo` is its path there, if that is another. */
export function rulesIn(
  disk: Disk,
  dir: string,
  names: ReadonlySet<string>,
  above: IgnoreRules | undefined,
  exclusions: Exclusions,
  movedTo = dir,
): IgnoreRules | undefined {
  let rules = above;
  for (const text of ruleTextsIn(disk, movedTo, names)) {
    rules = new IgnoreRules(text, dir, rules, exclusions.waivesRulesIn(dir));
  }
  return rules;
}

/** The texts of a directory's ignore files. The last one decides first. */
export function ruleTextsIn(disk: Disk, dir: string, names: ReadonlySet<string>): string[] {
  return [...names].filter(holdsRules).sort().reverse().map((name) =>
    readText(disk, childOf(dir, name)) ?? ""
  );
}

/** A directory's `.stignore`, and its `.lux9ignore` if that seems to be a renamed one. */
export function syncthingRulesIn(disk: Disk, dir: string, names: ReadonlySet<string>): SyncthingRules[] {
  const files = names.has(SYNCTHING_FILE) ? [SYNCTHING_FILE] : [];
  if (names.has(IGNORE_FILE)) {
    const text = readText(disk, childOf(dir, IGNORE_FILE)) ?? "";
    // Plain rules match more in Syncthing, as `a/b` does at any depth. But git's negations would lose their effect.
    const mayBeRenamed = names.has(SYNCTHING_MARKER) && files.length === 0 && !/^!/m.test(text);
    if (mayBeRenamed || hasSyncthingSyntax(text)) files.push(IGNORE_FILE);
  }
  // Rules that cannot be read hold back all new files, and say so.
  return files.map((name) =>
    new SyncthingRules(childOf(dir, name), (path) => attempt(() => readText(disk, path)))
  );
}

/** Follows one symlink. Undefined unless that leads to a file of at most one block inside the folder. */
function readText(disk: Disk, path: string, followsLink = true): string | undefined {
  if (path.split("/").includes("..")) return undefined;
  return ignoreErrnoSync(["ENOENT", "ESTALE", "ENAMETOOLONG", "EILSEQ", "EINVAL"], () => {
    const entry = disk.stat(path);
    if (entry?.kind === "symlink" && followsLink) {
      const target = posix.resolve(disk.root, posix.dirname(path), disk.readlink(path));
      return readText(disk, posix.relative(disk.root, target), false);
    }
    return entry?.kind === "file" && entry.size <= BLOCK_BYTES
      ? decodeRules(disk.head(path, BLOCK_BYTES))
      : undefined;
  });
}

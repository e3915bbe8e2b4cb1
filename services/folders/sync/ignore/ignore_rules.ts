import { Buffer } from "node:buffer";
import { escapeGlob, type GlobToken, matchesGlob, parseGlob, STAR } from "../../../../lib/text/glob.ts";
import { lostName } from "../../../../state/entries/mod.ts";
import { splitCompanion } from "../../../../state/store/sqlite_files.ts";

export const IGNORE_FILE = ".lux9ignore";

/** Rules that lose a conflict hold until it is resolved, since the files that they leave out may be private. */
export function holdsRules(name: string): boolean {
  return name.startsWith(IGNORE_FILE) && (lostName(name) ?? name) === IGNORE_FILE;
}

interface Rule {
  /** Matches the names from the rule's directory on. */
  readonly tokens: readonly GlobToken[];
  readonly isNegated: boolean;
  readonly isForDirectories: boolean;
}

/** A longer conflict name may have lost the end of the original name. */
const WHOLE_NAME_BYTES_MAX = 243;

/** The ignore file of one directory, as gitignore(5) describes it, before those of the directories above. */
export class IgnoreRules {
  readonly #rules: readonly Rule[];
  readonly #dir: string;
  readonly #depth: number;
  readonly #above: IgnoreRules | undefined;
  readonly #isWaived: boolean;

  /** Rules that are waived ignore nothing themselves. Their negations still hold, so that waiving never ignores more. */
  constructor(text: string, dir: string, above?: IgnoreRules, isWaived = false) {
    this.#dir = dir;
    this.#isWaived = isWaived;
    this.#rules = linesIn(text).flatMap(parseRule).reverse();
    this.#depth = dir === "" ? 0 : dir.split("/").length;
    this.#above = above;
  }

  /** The caller has checked the directories that lead to the path. A conflict file is ignored only with its original. */
  ignores(path: string, isDirectory: boolean): boolean {
    const names = path.split("/");
    if (!this.#matches(names, isDirectory)) return false;
    if (!path.includes(".conflict-")) return true;
    const last = names.at(-1)!;
    if (lostName(last) !== undefined && Buffer.byteLength(last) > WHOLE_NAME_BYTES_MAX) return false;
    return this.#matches(names.map(originalName), isDirectory);
  }

  /** Whether the path is ignored even without the rules that match a name at any depth. */
  ignoresByPath(path: string, isDirectory: boolean): boolean {
    return this.#matches(path.split("/"), isDirectory, true);
  }

  /** For an ignored path: the directory whose ignore file keeps it out, while the files above would let it in. */
  directoryIgnoring(path: string, isDirectory: boolean): string {
    return this.#above?.ignores(path, isDirectory)
      ? this.#above.directoryIgnoring(path, isDirectory)
      : this.#dir;
  }

  /** Whether the path would be ignored if no rules were waived. */
  wouldIgnore(path: string, isDirectory: boolean): boolean {
    const rule = this.#ruleFor(path.split("/"), isDirectory, false);
    return rule ? !rule.isNegated : this.#above?.wouldIgnore(path, isDirectory) ?? false;
  }

  /** Whether one of this file's own rules is about the path, be it negated or not. */
  hasRuleFor(path: string, isDirectory: boolean): boolean {
    return this.#ruleFor(path.split("/"), isDirectory, false) !== undefined;
  }

  #matches(path: readonly string[], isDirectory: boolean, isByPath = false): boolean {
    const rule = this.#ruleFor(path, isDirectory, isByPath);
    if (rule?.isNegated) return false;
    if (rule && !this.#isWaived) return true;
    return this.#above !== undefined && this.#above.#matches(path, isDirectory, isByPath);
  }

  #ruleFor(path: readonly string[], isDirectory: boolean, isByPath: boolean): Rule | undefined {
    const names = path.slice(this.#depth);
    return this.#rules.find(({ tokens, isForDirectories }) =>
      (isDirectory || !isForDirectories) && !(isByPath && tokens.at(-2) === STAR) &&
      matchesGlob(tokens, names)
    );
  }
}

/** The rules of the ignore file in `dir`, as patterns that mean the same from the top of the folder. */
export function patternsFromTop(text: string, dir: string): string[] {
  return linesIn(text).filter((line) => parseRule(line).length > 0).map((line) => {
    const sign = line.startsWith("!") ? "!" : "";
    // A pattern is one line.
    const pattern = line.slice(sign.length).replaceAll("\r", "?");
    const isAnchored = pattern.replace(/\/? *$/, "").includes("/");
    return `${sign}/${escapeGlob(dir)}/${isAnchored ? pattern.replace(/^\//, "") : `**/${pattern}`}`;
  });
}

/** Beside LF, a CR can be part of a name, as in macOS's `Icon\r`. */
function linesIn(text: string): string[] {
  return text.split(text.includes("\n") ? /\r?\n/ : "\r");
}

/** False if the change from one ignore file to another only removes rules that exclude, or adds negated ones. */
export function mayIgnoreMore(before: string, after: string): boolean {
  const linesOf = (text: string) => text.split(/\r?\n/).filter((line) => parseRule(line).length > 0);
  const oldLines = linesOf(before);
  const newLines = linesOf(after);
  const common = new Set(oldLines).intersection(new Set(newLines));
  return oldLines.filter((line) => common.has(line) || line.startsWith("!")).join("\n") !==
    newLines.filter((line) => common.has(line) || !line.startsWith("!")).join("\n");
}

/** The journal of a database in conflict counts as that database. */
function originalName(name: string): string {
  return lostName(splitCompanion(name).database) ?? name;
}

function parseRule(line: string): Rule[] {
  let end = line.length;
  while (line[end - 1] === " ") end--;
  // An odd number of backslashes escapes the first blank.
  if (end < line.length && /(?<!\\)(\\\\)*\\$/.test(line.slice(0, end))) end++;
  if (end === 0 || line.startsWith("#")) return [];
  const isNegated = line.startsWith("!");
  const isForDirectories = line[end - 1] === "/";
  const pattern = line.slice(Number(isNegated), end - Number(isForDirectories));
  const parts = splitPattern(pattern.replace(/^\//, ""));
  const tokens = parts.flatMap((part, i): GlobToken[] => {
    // At the end, `**` needs at least one name.
    if (/^\*{2,}$/.test(part)) return i === parts.length - 1 ? [() => true, STAR] : [STAR];
    const glob = parseGlob(part, { escape: { atEnd: "\0" }, sets: "git" });
    return [
      glob.every((token) => typeof token === "string")
        ? glob.join("")
        : (name) => matchesGlob(glob, [...name]),
    ];
  });
  return [{ tokens: pattern.includes("/") ? tokens : [STAR, ...tokens], isNegated, isForDirectories }];
}

/** A slash in a set, as in `[^/]`, separates no names. An escaped one does. */
function splitPattern(pattern: string): string[] {
  const parts = [""];
  for (const [piece] of pattern.matchAll(/\[[!^]?\]?(?:\[:[a-z]+:\]|\\.|[^\]])*\]?|\\?./gs)) {
    if (piece === "/" || piece === "\\/") parts.push("");
    else parts[parts.length - 1] += piece;
  }
  return parts;
}

import { type GlobToken, matchesGlob, parseGlob, STAR } from "../../lib/glob.ts";
import { lostName } from "../../state/entries/mod.ts";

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

const CLASSES: Readonly<Record<string, string>> = {
  alnum: "a-zA-Z0-9",
  alpha: "a-zA-Z",
  blank: " \t",
  digit: "0-9",
  lower: "a-z",
  space: " \t-\r",
  upper: "A-Z",
  xdigit: "0-9a-fA-F",
};

/** The ignore file of one directory, as gitignore(5) describes it, before those of the directories above. */
export class IgnoreRules {
  readonly #rules: readonly Rule[];
  readonly #dir: string;
  readonly #above: IgnoreRules | undefined;

  constructor(text: string, dir: string, above?: IgnoreRules) {
    this.#rules = text.split(/\r?\n/).flatMap(parseRule).reverse();
    this.#dir = dir;
    this.#above = above;
  }

  /** The caller has checked the directories that lead to the path. */
  ignores(path: string, isDirectory: boolean): boolean {
    const names = (this.#dir === "" ? path : path.slice(this.#dir.length + 1)).split("/");
    const rule = this.#rules.find(({ tokens, isForDirectories }) =>
      (isDirectory || !isForDirectories) && matchesGlob(tokens, names)
    );
    return rule ? !rule.isNegated : this.#above?.ignores(path, isDirectory) ?? false;
  }
}

function parseRule(line: string): Rule[] {
  let end = line.length;
  while (line[end - 1] === " " && line[end - 2] !== "\\") end--;
  if (end === 0 || line.startsWith("#")) return [];
  const isNegated = line.startsWith("!");
  const isForDirectories = line[end - 1] === "/";
  const pattern = line.slice(Number(isNegated), end - Number(isForDirectories));
  const parts = pattern.replace(/^\//, "").split("/");
  const tokens = parts.flatMap((part, i): GlobToken[] => {
    // At the end, `**` needs at least one name.
    if (part === "**") return i === parts.length - 1 ? [() => true, STAR] : [STAR];
    const spelled = part.replace(
      /\[:(\w+):\]/g,
      (whole, name) => Object.hasOwn(CLASSES, name) ? CLASSES[name] : whole,
    );
    const glob = parseGlob(spelled, { escape: { atEnd: "\0" }, sets: true });
    return [
      glob.every((token) => typeof token === "string")
        ? glob.join("")
        : (name) => matchesGlob(glob, [...name]),
    ];
  });
  return [{ tokens: pattern.includes("/") ? tokens : [STAR, ...tokens], isNegated, isForDirectories }];
}

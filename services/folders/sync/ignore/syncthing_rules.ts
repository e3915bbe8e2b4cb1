import { posix } from "node:path";
import { type GlobToken, parseGlob, STAR } from "../../../../lib/text/glob.ts";

/** `**`, which also matches slashes. */
const DEEP_STAR: unique symbol = Symbol("**");
/** Other nodes can write the rules, so includes and alternatives must not multiply without end. */
const FILES_MAX = 32;
const CHARACTERS_MAX = 256 * 1024;
const LINE_LENGTH_MAX = 2048;

interface Rule {
  readonly tokens: readonly (GlobToken | typeof DEEP_STAR)[];
  readonly isRooted: boolean;
  readonly isNegated: boolean;
  readonly foldsCase: boolean;
}

/** Whether a text has a prefix, an include, a comment or alternatives that only Syncthing understands. */
export function hasSyncthingSyntax(text: string): boolean {
  return text.split("\n").some((line) =>
    /^\s*(!?\(\?[di]\)|#include |\/\/)/.test(line) || !line.startsWith("#") && /\{[^{},]*,[^{}]*\}/.test(line)
  );
}

/**
 * An ignore file of Syncthing: https://docs.syncthing.net/users/ignoring.html. The first matching rule decides. Rules that
 * cannot be read exclude everything, as Syncthing stops such a folder too.
 */
export class SyncthingRules {
  /** The file that could not be read, or is too long. */
  unreadable: string | undefined;
  readonly #rules: Rule[] = [];
  readonly #files = new Set<string>();
  #characters = 0;

  /** Paths are relative to the synced folder. */
  constructor(readonly file: string, read: (path: string) => string | undefined) {
    this.#load(file, read);
  }

  /** `path` is below the directory of the file. */
  excludes(path: string): boolean {
    if (this.unreadable !== undefined) return true;
    const relative = path.slice(this.file.lastIndexOf("/") + 1);
    const exact = [...relative];
    const folded = [...relative.toLowerCase()];
    const rule = this.#rules.find((rule) => matches(rule, rule.foldsCase ? folded : exact));
    return rule !== undefined && !rule.isNegated;
  }

  #load(file: string, read: (path: string) => string | undefined): void {
    if (this.#files.has(file)) return;
    this.#files.add(file);
    const text = this.#files.size <= FILES_MAX ? read(file) : undefined;
    if (text === undefined) this.unreadable = file;
    for (const line of text?.split("\n").map((line) => line.trim()) ?? []) {
      if (this.unreadable !== undefined) return;
      if (line === "" || line.startsWith("//")) continue;
      if (line.startsWith("#include ")) {
        this.#load(posix.join(posix.dirname(file), line.slice("#include ".length).trim()), read);
      } else if (!this.#add(line)) this.unreadable = file;
    }
  }

  /** False if the rules have become too long. */
  #add(line: string): boolean {
    if (line.length > LINE_LENGTH_MAX) return false;
    const [prefixes] = /^(!|\(\?[di]\)){0,3}/.exec(line)!;
    const foldsCase = prefixes.includes("i");
    const written = (foldsCase ? line.toLowerCase() : line).slice(prefixes.length);
    const relative = written.replace(/\/$/, "/**").replace(/^(\*\*)?\//, "");
    const pending = [relative];
    while (pending.length > 0) {
      const pattern = pending.pop()!;
      // Partly expanded patterns count too: they take work even if they come to nothing.
      this.#characters += pattern.length + 1;
      if (this.#characters > CHARACTERS_MAX) return false;
      const alternatives = alternativesOf(pattern);
      if (alternatives) {
        pending.push(...alternatives);
        continue;
      }
      const parts = pattern.split(/(?<!\\)\*{2,}/).map((part) =>
        parseGlob(part, { escape: { atEnd: "\\" }, sets: true })
      );
      const tokens = parts.flatMap((part, i): Rule["tokens"] => i === 0 ? part : [DEEP_STAR, ...part]);
      this.#rules.push({
        tokens,
        foldsCase,
        isRooted: written.startsWith("/"),
        isNegated: prefixes.includes("!"),
      });
    }
    return true;
  }
}

/** Expands the first innermost `{a,b}`. Undefined if the pattern has none. */
function alternativesOf(pattern: string): string[] | undefined {
  const braces = /(?<!\\)\{([^{}]*)\}/.exec(pattern);
  if (!braces) return undefined;
  const before = pattern.slice(0, braces.index);
  const after = pattern.slice(braces.index + braces[0].length);
  return braces[1].split(",").map((choice) => before + choice + after);
}

/** Whether the rule matches the path or a directory above it. It follows all possible offsets at once, so it never backtracks. */
function matches({ tokens, isRooted }: Rule, path: readonly string[]): boolean {
  let offsets = [0];
  for (let at = 0; !isRooted && at < path.length; at++) if (path[at] === "/") offsets.push(at + 1);
  for (const token of tokens) {
    const next: number[] = [];
    for (let at of offsets) {
      if (token === STAR || token === DEEP_STAR) {
        if (at <= (next.at(-1) ?? -1)) continue;
        next.push(at);
        while (at < path.length && (token === DEEP_STAR || path[at] !== "/")) next.push(++at);
      } else if (
        typeof token === "string"
          ? token === path[at]
          : at < path.length && path[at] !== "/" && token(path[at])
      ) {
        next.push(at + 1);
      }
    }
    if (next.length === 0) return false;
    offsets = next;
  }
  return offsets.some((at) => at === path.length || path[at] === "/");
}

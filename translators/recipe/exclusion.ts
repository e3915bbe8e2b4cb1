import { matchesGlob, STAR } from "../../lib/text/glob.ts";
import { ANY_DEPTH, matcherOf, partsOf } from "./glob.ts";

/**
 * A recipe's `exclude`, during one search for inputs. As in .gitignore, a single name matches at any depth, and a folder
 * stands for everything in it.
 */
export class Exclusion {
  /** The globs that have covered no path so far. A mistyped one would publish what it was meant to hold back. */
  readonly unused: Set<string>;
  readonly #tests: Map<string, (names: string[]) => boolean>;

  constructor(globs: readonly string[]) {
    this.unused = new Set(globs);
    this.#tests = new Map(globs.map((glob) => [glob, testOf(glob)]));
  }

  /** Whether a path, as the recipe spells it, is left out. */
  covers(path: string): boolean {
    const names = partsOf(path);
    let isCovered = false;
    for (const [glob, matches] of this.#tests) {
      if (!matches(names)) continue;
      this.unused.delete(glob);
      isCovered = true;
    }
    return isCovered;
  }

  /** A warning for each unused glob. Call it after the search. */
  notes(recipePath: string): string[] {
    return [...this.unused].map((glob) => {
      const hint = isAnchored(glob) ? ". A path must begin like the glob under from or each" : "";
      return `${recipePath}: ${glob} under exclude matches no input: correct or remove it${hint}`;
    });
  }
}

function isAnchored(glob: string): boolean {
  return glob.slice(0, -1).includes("/");
}

function testOf(glob: string): (names: string[]) => boolean {
  const parts = [...isAnchored(glob) ? [] : [ANY_DEPTH], ...partsOf(glob), ANY_DEPTH];
  const tokens = parts.map((part) => {
    if (part === ANY_DEPTH) return STAR;
    const matches = matcherOf(part);
    return (name: string) => name === ".." ? part === ".." : matches(name);
  });
  return (names) => matchesGlob(tokens, names);
}

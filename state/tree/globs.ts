import { type GlobToken, matchesGlob, parseGlob, STAR } from "../../lib/text/glob.ts";

const GLOB_LENGTH_MAX = 255;

/**
 * Whether a path matches: the last glob that fits decides, and `!` in front of one takes out what it fits. `*` and `?` stop
 * at `/`, `**` does not; a glob without `/` is about names in any directory. Throws RangeError for an empty or too long glob.
 */
export function matcher(globs: readonly string[]): (path: string) => boolean {
  const rules = globs.map((glob) => {
    const matches = !glob.startsWith("!");
    return { matches, last: glob.at(-1)!, fits: fitting(matches ? glob : glob.slice(1)) };
  });
  // A rule has a hundred globs, and most of them end in another letter than a path does.
  const open = rules.filter(({ last }) => "*?".includes(last));
  const byLast = new Map(
    rules.map(({ last }) => [last, rules.filter((rule) => rule.last === last || open.includes(rule))]),
  );
  return (path) => (byLast.get(path.at(-1)!) ?? open).findLast(({ fits }) => fits(path))?.matches ?? false;
}

function fitting(glob: string): (path: string) => boolean {
  if (glob === "" || glob.length > GLOB_LENGTH_MAX) {
    throw new RangeError(`A glob has ${glob.length} characters, and 1 to ${GLOB_LENGTH_MAX} are allowed`);
  }
  // Most paths fail by the letters that the glob ends in.
  const ending = glob.split(/[*?/]/).at(-1)!;
  if (!glob.includes("/")) {
    const matches = nameMatcher(glob);
    const letters = /^\*(\w+)/.exec(glob)?.[1] ?? "";
    return (path) =>
      path.endsWith(ending) && path.includes(letters) && matches(path.slice(path.lastIndexOf("/") + 1));
  }
  const names = glob.split("/");
  const literals = names.filter((name) => !/[*?]/.test(name));
  const tokens = names.map((name): GlobToken => name === "**" ? STAR : nameMatcher(name));
  return (path) => literals.every((name) => path.includes(name)) && matchesGlob(tokens, path.split("/"));
}

function nameMatcher(glob: string): (name: string) => boolean {
  const tokens = parseGlob(glob);
  return (name) => matchesGlob(tokens, [...name]);
}

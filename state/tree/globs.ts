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

/** A glob as a test of its own rather than a regular expression, which takes exponential time for some globs. */
function fitting(glob: string): (path: string) => boolean {
  if (glob === "" || glob.length > GLOB_LENGTH_MAX) {
    throw new RangeError(`A glob has ${glob.length} characters, and 1 to ${GLOB_LENGTH_MAX} are allowed`);
  }
  // Most paths fail by the letters that the glob ends in.
  const ending = glob.split(/[*?/]/).at(-1)!;
  if (!glob.includes("/")) {
    return (path) => path.endsWith(ending) && fitsName(glob, path.slice(path.lastIndexOf("/") + 1));
  }
  const wanted = glob.split("/");
  const literals = wanted.filter((name) => !/[*?]/.test(name));
  return (path) => literals.every((name) => path.includes(name)) && fitsPath(wanted, path.split("/"));
}

/** `**` is any number of names. Only the last one met is gone back to, which is enough. */
function fitsPath(glob: readonly string[], path: readonly string[]): boolean {
  return fitsBy(glob, path, (word) => word === "**", fitsName);
}

function fitsName(glob: string, name: string): boolean {
  const same = (wanted: string, given: string) => wanted === "?" || wanted === given;
  return fitsBy([...glob], [...name], (character) => character === "*", same);
}

function fitsBy(
  glob: readonly string[],
  text: readonly string[],
  isStar: (part: string) => boolean,
  fits: (wanted: string, given: string) => boolean,
): boolean {
  let [i, j, star, after] = [0, 0, -1, 0];
  while (j < text.length) {
    if (i < glob.length && isStar(glob[i])) {
      star = i++;
      after = j;
    } else if (i < glob.length && fits(glob[i], text[j])) {
      i++;
      j++;
    } else if (star >= 0) {
      i = star + 1;
      j = ++after;
    } else return false;
  }
  while (i < glob.length && isStar(glob[i])) i++;
  return i === glob.length;
}

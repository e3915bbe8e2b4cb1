export interface Login {
  login?: string;
  password?: string;
}

const KEYWORDS_WITH_VALUE = new Set(["machine", "login", "account", "password"]);

/** The first entry of a .netrc for this host. The `default` entry is left out, so that its password goes to no index. */
export function netrcLogin(text: string, host: string): Login | undefined {
  let found: Login | undefined;
  let keyword: string | undefined;
  for (const [line] of text.matchAll(/.+/g)) {
    // The bound keeps the stack of the regular expression small.
    for (const [word, quoted] of line.matchAll(/"((?:\\.|[^"\\]){0,65536})"|\S+/g)) {
      if (keyword === undefined) {
        if (word.startsWith("#")) break;
        if (found && (word === "machine" || word === "default")) return found;
        if (KEYWORDS_WITH_VALUE.has(word)) keyword = word;
        continue;
      }
      const value = quoted?.replace(/\\(.)/g, "$1") ?? word;
      if (keyword === "machine" && value === host) found = {};
      if (found && (keyword === "login" || keyword === "password")) found[keyword] = value;
      keyword = undefined;
    }
  }
  return found;
}

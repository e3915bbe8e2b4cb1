import { host } from "./host.ts";

/** `RegExp.$1` and its kin. QuickJS keeps only the place of the last match, so each read matches again. */
export function defineLastMatch(): void {
  const parts: Record<string, (match: RegExpExecArray) => string | undefined> = {
    "input $_": ({ input }) => input,
    "lastMatch $&": ([whole]) => whole,
    "lastParen $+": (match) => match.slice(1).at(-1),
    "leftContext $`": ({ input, index }) => input.slice(0, index),
    "rightContext $'": ({ input, index, 0: whole }) => input.slice(index + whole.length),
  };
  for (let i = 1; i <= 9; i++) parts[`$${i}`] = (match) => match[i];
  for (const [names, part] of Object.entries(parts)) {
    const get = () => {
      const [pattern, text, lastIndex] = host.lastMatch();
      const again = new RegExp(pattern, pattern.sticky ? pattern.flags : `${pattern.flags}y`);
      return part(Object.assign(again, { lastIndex }).exec(text)!) ?? "";
    };
    for (const name of names.split(" ")) {
      Object.defineProperty(RegExp, name, { get, set() {}, configurable: true });
    }
  }
  /^/.exec("");
}

import { codeIndex } from "../../node/config/mod.ts";
import { resolvePath } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";

export type Source = { readonly module: string } | { readonly exec: readonly string[] };

/** The code that a command line names, with paths that the node can use. Undefined if it names none. */
export async function sourceOf(
  words: readonly string[],
  isExec: boolean | undefined,
): Promise<Source | undefined> {
  const [first, ...rest] = words;
  if (isExec) {
    if (first === undefined) throw new Exit("usage", "--exec needs a program: --exec -- PROGRAM ARGS…");
    const isPath = (word: string, i: number) => i === 0 ? word.includes("/") : i === codeIndex(words);
    return { exec: words.map((word, i) => isPath(word, i) ? resolvePath(word) : word) };
  }
  if (rest.length > 0) {
    throw new Exit(
      "usage",
      "A server has one module. For a program with arguments, write --exec -- PROGRAM ARGS…",
    );
  }
  if (first === undefined) return undefined;
  const path = resolvePath(first);
  const isFolder = await Deno.stat(path).then(({ isDirectory }) => isDirectory, () => false);
  return { module: isFolder ? `${path}/main.ts` : path };
}

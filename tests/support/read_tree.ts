import type { Tree } from "../../9p/mod.ts";

/** The contents of a file, as UTF-8. */
export async function text(tree: Tree, path: string): Promise<string> {
  return new TextDecoder().decode(await tree.readFile(path));
}

/** The names in a directory, sorted. */
export async function names(tree: Tree, path: string): Promise<string[]> {
  const all: string[] = [];
  for await (const { name } of tree.list(path)) all.push(name);
  return all.sort();
}

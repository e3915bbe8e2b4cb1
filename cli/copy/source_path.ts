import type { Tree } from "../../9p/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { cleanPath } from "../base/tree_paths.ts";

const loadHistory = (): Promise<typeof import("../../faces/client/history/mod.ts")> =>
  import(import.meta.resolve("../../faces/client/history/mod.ts"));

/** The path to read: a file of that name, else the version that `PATH@VERSION` asks for. */
export async function sourcePath(tree: Tree, path: string): Promise<string> {
  try {
    await using _file = await tree.walk(path);
  } catch (thrown) {
    return await versionInstead(tree, path, thrown);
  }
  return cleanPath(path);
}

/** The path of the version that `PATH@VERSION` names, after opening `path` has thrown. Otherwise throws the error again. */
export async function versionInstead(tree: Tree, path: string, thrown: unknown): Promise<string> {
  if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
  const version = await (await loadHistory()).versionPath(tree, path);
  if (version === undefined) throw thrown;
  return version;
}

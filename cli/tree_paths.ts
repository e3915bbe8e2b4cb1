import { namesOf, pathOf, Qt, type Tree } from "../9p/client_only.ts";
import type { RemoteEntry } from "../9p/mod.ts";
import { mapConcurrently } from "../lib/slots.ts";
import { Errno, errnoOf, unless } from "../os/mod.ts";

/** Files of one directory that are removed at a time. */
const REMOVED_MAX = 64;

/** Whether there is a directory, following links. */
export async function isDirectory(tree: Tree, path: string): Promise<boolean> {
  const attr = await unless(["ENOENT"], tree.stat(path, { follow: true }));
  return attr !== undefined && (attr.qid.type & Qt.DIR) !== 0;
}

/** The path without `.`, `..` and doubled slashes. */
export function cleanPath(path: string): string {
  return pathOf(namesOf(path));
}

/** The last name of a path, `root` for the root. */
export function baseName(path: string): string {
  return namesOf(path).at(-1) ?? "root";
}

/**
 * Removes a file, or a directory with its contents. Symlinks are not followed. With `onError` it continues after failures.
 * Returns false if anything is left.
 */
export async function removeTree(
  tree: Tree,
  path: string,
  onError: (path: string, thrown: unknown) => void = (_, thrown) => {
    throw thrown;
  },
): Promise<boolean> {
  let isEmpty = true;
  const tell = (thrown: unknown, where = path) => {
    isEmpty = false;
    onError(where, thrown);
  };
  const { qid } = await tree.stat(path);
  if (qid.type & Qt.DIR) {
    // Listed to the end first: not every server keeps its place in a directory that shrinks.
    const entries: RemoteEntry[] = [];
    try {
      for await (const entry of tree.list(path)) entries.push(entry);
    } catch (thrown) {
      tell(thrown);
    }
    const { folders = [], files = [] } = Object.groupBy(
      entries,
      ({ qid }) => qid.type & Qt.DIR ? "folders" : "files",
    );
    for (const { name } of folders) isEmpty = await removeTree(tree, `${path}/${name}`, onError) && isEmpty;
    await using dir = await tree.walk(path);
    await mapConcurrently(files, REMOVED_MAX, async ({ name }) => {
      try {
        await (await dir.walk([name])).remove();
      } catch (thrown) {
        // An output goes with its recipe.
        if (errnoOf(thrown) !== Errno.ENOENT) tell(thrown, `${path}/${name}`);
      }
    });
  }
  if (isEmpty) await tree.remove(path).catch(tell);
  return isEmpty;
}

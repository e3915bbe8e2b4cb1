import { namesOf, pathOf, Qt, type Tree } from "../../9p/client_only.ts";
import type { RemoteEntry } from "../../9p/mod.ts";
import type { Bulk } from "../../faces/client/bulk/mod.ts";
import { mapConcurrently } from "../../lib/async/slots.ts";
import { Errno, errnoOf, ignoreErrno } from "../../os/mod.ts";

/** Files of one directory that are removed at a time. */
const REMOVED_MAX = 64;

type OnError = (path: string, thrown: unknown) => void;

/** Whether there is a directory, following links. */
export async function isDirectory(tree: Tree, path: string): Promise<boolean> {
  const attr = await ignoreErrno(["ENOENT"], tree.stat(path, { follow: true }));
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
  onError: OnError = (_, thrown) => {
    throw thrown;
  },
): Promise<boolean> {
  return await removeAtOnce(tree, path) || await removeEach(tree, path, onError);
}

/** Asks a node to remove a directory by one request. Remaining entries are left to `removeEach`, which reports the reasons. */
async function removeAtOnce(tree: Tree, path: string): Promise<boolean> {
  const names = namesOf(path);
  const name = names.pop();
  if (name === undefined || !((await tree.stat(path)).qid.type & Qt.DIR)) return false;
  await using bulk = await bulkOn(tree, pathOf(names));
  // The removal of each file takes over, and reports those that stay.
  return await bulk?.removeTree(name).catch(() => false) ?? false;
}

async function removeEach(tree: Tree, path: string, onError: OnError): Promise<boolean> {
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
    for (const { name } of folders) isEmpty = await removeEach(tree, `${path}/${name}`, onError) && isEmpty;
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

/** A bulk stream on a directory, unless its server has none, or waits at each step: many requests at once are faster then. */
export async function bulkOn(tree: Tree, path: string): Promise<Bulk | undefined> {
  if (namesOf(path)[0] === "agreed") return undefined;
  const { openBulk }: typeof import("../../faces/client/bulk/mod.ts") = await import(
    import.meta.resolve("../../faces/client/bulk/mod.ts")
  );
  await using dir = await tree.walk(path, { follow: true });
  const bulk = await openBulk(dir);
  if (bulk?.isImmediate) return bulk;
  await bulk?.[Symbol.asyncDispose]();
}

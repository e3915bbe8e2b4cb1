import { NineError, O, S, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { WRITING_XATTR } from "../../../state/store/file_use.ts";
import { COMPANIONS, HEAD_BYTES, journalModeOf, splitCompanion } from "../../../state/store/mod.ts";
import { isThere } from "./conflicts.ts";

/** Removes a conflict file. The journal or log of an SQLite database goes with it. */
export async function discard(tree: Tree, path: string): Promise<void> {
  await checkRemovable(tree, path);
  const companions = await companionsOf(tree, path);
  await tree.remove(path);
  for (const suffix of companions) await tree.remove(path + suffix);
}

/** Moves a conflict file. An SQLite database takes its journal or log along, and those at its new name are removed. */
export async function replaceWith(tree: Tree, path: string, to: string): Promise<void> {
  await checkReplaceable(tree, to);
  const own = await companionsOf(tree, path);
  const others = await companionsOf(tree, to);
  // In this order no database is ever beside the other one's journal.
  for (const suffix of others) await tree.remove(to + suffix);
  await tree.rename(path, to);
  for (const suffix of own) await tree.rename(path + suffix, to + suffix);
}

/** A program that has the file open would go on writing without an error, into a file that has no name. */
export async function checkRemovable(tree: Tree, path: string): Promise<void> {
  await using file = await ignoreErrno(["ENOENT"], tree.walk(path));
  // Only a file that is open for writing has the attribute.
  if (await file?.getxattr(WRITING_XATTR).catch(() => undefined) === undefined) return;
  throw new NineError(
    "EBUSY",
    `${path} is open for writing: close its program first, or its next writes are lost`,
  );
}

/** A write to `/agreed` whose folder was removed is kept in `/agreed` itself, and nothing records where it came from. */
export function mayBeUnrelated(of: string): boolean {
  return /^\/agreed\/[^/]+$/.test(of);
}

/** SQLite applies any journal or log that it finds beside a database. */
export async function checkReplaceable(tree: Tree, path: string): Promise<void> {
  if (mayBeUnrelated(path) && await isThere(tree, path)) {
    throw new NineError(
      "EEXIST",
      `The conflict file may come from a folder that was removed, and be unrelated to ${path}: ` +
        "compare them, and move it to the right place with lux9 mv",
    );
  }
  const { database, suffix } = splitCompanion(path);
  if (suffix !== "" && await isDatabase(tree, database)) {
    throw new NineError(
      "EINVAL",
      `Another version of ${path} would damage the SQLite database ${database}: keep a conflict file of the database itself`,
    );
  }
  await checkRemovable(tree, path);
}

/** The suffixes of SQLite's files beside a database; none for another file. */
export async function companionsOf(tree: Tree, path: string): Promise<string[]> {
  const found: string[] = [];
  // A longer name than a file can have is not there either.
  for (const suffix of COMPANIONS) {
    if (await isThere(tree, path + suffix).catch(() => false)) found.push(suffix);
  }
  return found.length > 0 && await isDatabase(tree, path) ? found : [];
}

async function isDatabase(tree: Tree, path: string): Promise<boolean> {
  const found = await ignoreErrno(["ENOENT"], tree.stat(path, { follow: true }));
  if (found === undefined || (found.mode & S.IFMT) !== S.IFREG) return false;
  await using file = await tree.open(path, O.RDONLY);
  const head = new Uint8Array(HEAD_BYTES);
  await file.read(0, head);
  return journalModeOf(head) !== undefined;
}

import { O, type Tree } from "../../../9p/mod.ts";
import { COMPANIONS, HEAD_BYTES, journalModeOf } from "../../../state/store/mod.ts";
import { isThere } from "./conflicts.ts";

/** Removes a conflict file. The journal or log of an SQLite database goes with it. */
export async function discard(tree: Tree, path: string): Promise<void> {
  const companions = await companionsOf(tree, path);
  await tree.remove(path);
  for (const suffix of companions) await tree.remove(path + suffix);
}

/** Moves a conflict file. An SQLite database takes its journal or log along, and those at its new name are removed. */
export async function replaceWith(tree: Tree, path: string, to: string): Promise<void> {
  const [own, others] = [await companionsOf(tree, path), await companionsOf(tree, to)];
  // In this order no database is ever beside the other one's journal.
  for (const suffix of others) await tree.remove(to + suffix);
  await tree.rename(path, to);
  for (const suffix of own) await tree.rename(path + suffix, to + suffix);
}

/** The suffixes of SQLite's files beside a database; none for another file. */
export async function companionsOf(tree: Tree, path: string): Promise<string[]> {
  const found: string[] = [];
  // A longer name than a file can have is not there either.
  for (const suffix of COMPANIONS) {
    if (await isThere(tree, path + suffix).catch(() => false)) found.push(suffix);
  }
  if (found.length === 0 || !await isThere(tree, path)) return [];
  await using file = await tree.open(path, O.RDONLY);
  const head = new Uint8Array(HEAD_BYTES);
  await file.read(0, head);
  return journalModeOf(head) === undefined ? [] : found;
}

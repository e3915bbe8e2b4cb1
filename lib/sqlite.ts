import { basename, dirname, join } from "node:path";
import process from "node:process";
import type { DatabaseSync, DatabaseSyncOptions } from "node:sqlite";
import { fileURLToPath, pathToFileURL } from "node:url";

/** SQLite's names for a database that has no file of its own. */
const WITHOUT_FILE = ["", ":memory:"];

/**
 * Opens an SQLite database by its path or URI. Deno refuses a path with a symlink anywhere in it, but a home, a volume or the temporary folder
 * may well be behind one, so the path is resolved first.
 */
export function openSqlite(name: string, options: DatabaseSyncOptions = {}): DatabaseSync {
  // Not imported, so that programs which open no database do not load SQLite.
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  return new DatabaseSync(resolvedName(name), options);
}

function resolvedName(name: string): string {
  if (WITHOUT_FILE.includes(name)) return name;
  if (!name.startsWith("file:")) return withoutSymlinks(name);
  // Only a URI with an absolute path is a URL too. Its query holds SQLite's options.
  if (!name.startsWith("file:/")) return name;
  return pathToFileURL(withoutSymlinks(fileURLToPath(name))).href + new URL(name).search;
}

/** Resolves as much of the path as exists. SQLite creates the file, or reports what is missing. */
function withoutSymlinks(path: string): string {
  try {
    return Deno.realPathSync(path);
  } catch (thrown) {
    if (!(thrown instanceof Deno.errors.NotFound) || dirname(path) === path) throw thrown;
    return join(withoutSymlinks(dirname(path)), basename(path));
  }
}

import { basename, dirname, join } from "node:path";
import process from "node:process";
import type { DatabaseSync, DatabaseSyncOptions } from "node:sqlite";
import { fileURLToPath, pathToFileURL } from "node:url";

/** SQLite's names for a database that has no file of its own. */
const WITHOUT_FILE = ["", ":memory:"];

/**
 * Opens an SQLite database. Deno refuses a path with a symlink anywhere in it, but a home, a volume or the temporary folder
 * may well be behind one, so the path is resolved first.
 */
export function openSqlite(path: string | URL, options: DatabaseSyncOptions = {}): DatabaseSync {
  // Not imported, so that programs which open no database do not load SQLite.
  const { DatabaseSync } = process.getBuiltinModule("node:sqlite");
  if (path instanceof URL) {
    // Its query holds SQLite's options.
    return new DatabaseSync(
      new URL(path.search, pathToFileURL(withoutSymlinks(fileURLToPath(path)))),
      options,
    );
  }
  return new DatabaseSync(WITHOUT_FILE.includes(path) ? path : withoutSymlinks(path), options);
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

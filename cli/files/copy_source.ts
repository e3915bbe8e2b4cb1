import type { Tree } from "../../9p/mod.ts";
import { hasDatabaseSize } from "../../state/store/sqlite_files.ts";
import { sourcePath } from "../copy/source_path.ts";
import { cleanPath } from "../base/tree_paths.ts";

const loadDatabaseVersion = (): Promise<typeof import("./database_version.ts")> =>
  import(import.meta.resolve("./database_version.ts"));

/** As `sourcePath`. A past version of an SQLite database is taken from a moment of history that has its journals too. */
export async function copySource(tree: Tree, given: string): Promise<string> {
  const path = await sourcePath(tree, given);
  if (path === cleanPath(given) || !hasDatabaseSize((await tree.stat(path)).size)) return path;
  return await (await loadDatabaseVersion()).databaseVersion(tree, cleanPath(given), path);
}

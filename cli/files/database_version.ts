import { remoteSide, type Tree } from "../../9p/mod.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { databaseFiles } from "../../faces/client/databases/mod.ts";
import { pastOf } from "../../faces/client/restore/mod.ts";
import { sourceOf } from "../history/restore/source_of.ts";

/** The source that `lux9 restore` takes for `PATH@VERSION`, if it is a database. `version` is the path of that file alone. */
export async function databaseVersion(tree: Tree, given: string, version: string): Promise<string> {
  if (!(await databaseFiles({ side: remoteSide(tree), path: version })).isDatabase) return version;
  const files = new Files(tree);
  const at = given.lastIndexOf("@");
  const source = await sourceOf(files, await pastOf(files, given.slice(0, at)), given.slice(at));
  return source?.path ?? version;
}

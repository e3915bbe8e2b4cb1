import { pathToFileURL } from "node:url";
import { ignoreErrno } from "../../../os/mod.ts";

/** As in state/store, which the keeper does not load. */
const THIN_FORMAT = 9;

/** The names of a home's volumes that have a thin folder. It changes no file, and works whether or not the node runs. */
export async function thinVolumes(home: string): Promise<string[]> {
  const folder = `${home}/volumes`;
  const names: string[] = [];
  for (const { name } of await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(folder))) ?? []) {
    if (!name.startsWith(".") && await formatOf(`${folder}/${name}/index.sqlite`) === THIN_FORMAT) {
      names.push(name);
    }
  }
  return names.sort();
}

/** SQLite has to read the header, because closing a descriptor of our own would drop the node's POSIX locks on the file. */
async function formatOf(path: string): Promise<unknown> {
  const { DatabaseSync } = await import("node:sqlite");
  const url = pathToFileURL(path);
  // A change of the format is checkpointed at once, so the WAL need not be read.
  url.searchParams.set("immutable", "1");
  try {
    using db = new DatabaseSync(url, { readOnly: true });
    return db.prepare("PRAGMA user_version").get()!.user_version;
  } catch {
    // A damaged volume must not prevent a rollback. If it is thin, the older version refuses it without changing it.
    return undefined;
  }
}

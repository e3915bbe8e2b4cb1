import { Qt, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { childPath } from "./info.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";

const FILES_AT_ONCE = 8;

/** Removes a file, or a directory with all in it. A mount point is EBUSY, and keeps what is in it. */
export async function removeAll(tree: Tree, path: string): Promise<void> {
  if (await ignoreErrno(["ENOTEMPTY"], tree.remove(path).then(() => true))) return;
  await eachChild(tree, path, (name) => ignoreErrno(["ENOENT"], removeAll(tree, childPath(path, name))));
  await tree.remove(path);
}

/** Several files at a time, then one directory after the other. After a failure no other file is begun, and none is under way. */
export async function eachChild(
  tree: Tree,
  dir: string,
  act: (name: string, names: ReadonlySet<string>) => Promise<void>,
): Promise<void> {
  const entries = await Array.fromAsync(tree.list(dir));
  const names = new Set(entries.map(({ name }) => name));
  const files = entries.filter(({ qid }) => !(qid.type & Qt.DIR));
  await mapConcurrently(files, FILES_AT_ONCE, ({ name }) => act(name, names));
  for (const { name, qid } of entries) if (qid.type & Qt.DIR) await act(name, names);
}

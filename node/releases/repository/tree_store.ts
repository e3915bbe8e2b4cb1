import { O, pieces, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { foldersAbove } from "./folder_store.ts";
import type { RepositoryStore } from "./source.ts";

/** A repository in a volume of a node. A volume's log is ordered, so one fsync makes all earlier writes durable. */
export function treeStore(tree: Tree, folder: string): RepositoryStore {
  const made = new Set(["."]);
  async function write(path: string, contents: AsyncIterable<Uint8Array> | Uint8Array[]): Promise<void> {
    for (const above of foldersAbove(path)) {
      if (!made.has(above)) await ignoreErrno(["EEXIST"], tree.mkdir(`${folder}/${above}`, 0o755));
      made.add(above);
    }
    await using file = await tree.openOrCreate(`${folder}/${path}`, 0o644);
    let offset = 0;
    for await (const piece of contents) {
      for (let done = 0; done < piece.length;) done += await file.write(offset + done, piece.subarray(done));
      offset += piece.length;
    }
  }
  return {
    label: folder,
    async *read(path, signal) {
      await using file = await tree.open(`${folder}/${path}`, O.RDONLY, signal);
      yield* pieces(file, { size: (await file.getattr(signal)).size, signal });
    },
    write,
    async replace(path, contents) {
      await write(`${path}.new`, [
        typeof contents === "string" ? new TextEncoder().encode(contents) : contents,
      ]);
      await tree.rename(`${folder}/${path}.new`, `${folder}/${path}`);
      await using file = await tree.open(`${folder}/${path}`, O.RDONLY);
      await file.fsync();
    },
    remove: (path) => ignoreErrno(["ENOENT"], tree.remove(`${folder}/${path}`)),
  };
}

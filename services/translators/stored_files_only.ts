import { type FileServer, NineError, type U64 } from "../../9p/mod.ts";
import { filteredPage } from "../../lib/pages/filtered_page.ts";

type Server = FileServer<object, unknown>;

/**
 * The tree as modules with a grant see it: stored files only. A guest holds its Worker while it reads, so it
 * must not read computed files, which may need a Worker, nor blocking or control files. `beyond` are names at
 * the top of the tree.
 */
export function storedFilesOnly(tree: Server, root: object, beyond: ReadonlySet<string>): Server {
  return {
    ...tree,
    walk(dir, name, call) {
      if (dir === root && beyond.has(name)) {
        throw new NineError("EPERM", `Modules cannot read /${name}: they may read stored files only`);
      }
      return tree.walk(dir, name, call);
    },
    list(dir, handle, cookie, ...rest) {
      const list = (from: U64) => tree.list!(dir, handle, from, ...rest);
      return dir === root ? filteredPage(cookie, list, ({ name }) => !beyond.has(name)) : list(cookie);
    },
  };
}

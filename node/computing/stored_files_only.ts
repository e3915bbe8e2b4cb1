import { type Call, type Entry, type FileServer, type Later, NineError, then } from "../../9p/mod.ts";

type Server = FileServer<object, unknown>;

/**
 * The tree as modules with a grant see it: stored files only. A guest holds its Worker while it reads, so it
 * must not read computed files, which may need a Worker, nor blocking or control files. `beyond` are names at
 * the top of the tree.
 */
export function storedFilesOnly(tree: Server, root: object, beyond: ReadonlySet<string>): Server {
  function list(
    dir: object,
    handle: unknown,
    cookie: Entry["cookie"],
    max: number,
    withAttr: boolean,
    call: Call,
  ): Later<Entry[]> {
    const listed = tree.list!(dir, handle, cookie, max, withAttr, call);
    if (dir !== root) return listed;
    return then(listed, (entries): Later<Entry[]> => {
      const shown = entries.filter(({ name }) => !beyond.has(name));
      // An empty page would end the listing.
      if (shown.length > 0 || entries.length === 0) return shown;
      return list(dir, handle, entries[entries.length - 1].cookie, max, withAttr, call);
    });
  }

  return {
    ...tree,
    walk(dir, name, call) {
      if (dir === root && beyond.has(name)) {
        throw new NineError("EPERM", `Modules cannot read /${name}: they may read stored files only`);
      }
      return tree.walk(dir, name, call);
    },
    list,
  };
}

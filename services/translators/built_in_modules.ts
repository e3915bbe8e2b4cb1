import { type Entry, type FileServer, NineError, O } from "../../9p/mod.ts";
import { GALLERY, galleryFolder } from "../../translators/gallery/mod.ts";
import { dirname } from "node:path";
import { filteredPage } from "../../lib/pages/filtered_page.ts";

type Server = FileServer<object, unknown>;

const names: ReadonlySet<string> = new Set(GALLERY);

/** The folder that contains the built-in modules, among other things. */
export const BUILT_IN_FOLDER = dirname(galleryFolder(GALLERY[0]));

/** The folder of a module that comes with the program. */
export function builtInFolder(name: string): string | undefined {
  return names.has(name) ? `${BUILT_IN_FOLDER}/${name}` : undefined;
}

/** The modules that come with the program, for reading only. `folder`: `BUILT_IN_FOLDER` as a file server. */
export function builtInModules(folder: Server): Server {
  const isRoot = (dir: object) => folder.parent(dir) === dir;

  return {
    hasGlobalQids: folder.hasGlobalQids,
    attach: folder.attach,
    qid: folder.qid,
    name: folder.name,
    parent: folder.parent,
    hold: folder.hold,
    drop: folder.drop,
    walk(dir, name, call) {
      if (isRoot(dir) && !names.has(name)) throw new NineError("ENOENT", `No translator ${name} is built in`);
      return folder.walk(dir, name, call);
    },
    getattr: folder.getattr,
    open(node, flags, call) {
      if ((flags & O.ACCMODE) !== O.RDONLY || (flags & O.TRUNC) !== 0) {
        throw new NineError(
          "EROFS",
          "Translators that come with lux9 are read-only: install another one under the same name",
        );
      }
      return folder.open?.(node, flags, call);
    },
    close: folder.close,
    read: folder.read,
    lend: folder.lend,
    list: (dir, handle, cookie, ...rest) =>
      filteredPage<Entry>(
        cookie,
        (from) => folder.list!(dir, handle, from, ...rest),
        ({ name }) => !isRoot(dir) || names.has(name),
      ),
    readlink: folder.readlink,
    statfs: folder.statfs,
  };
}

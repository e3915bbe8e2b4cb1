import { type FileServer, NineError, plainStatfs } from "../../9p/mod.ts";

/** Completes a tree of control files, so that it can be mounted on demand. `advice` answers attempts to change its names. */
export function fixedTree(files: FileServer<object>, advice: string): FileServer<object> {
  const fixed = (): never => {
    throw new NineError("EROFS", advice);
  };
  return {
    ...files,
    create: fixed,
    make: fixed,
    remove: fixed,
    rename: fixed,
    link: fixed,
    listxattr: () => [],
    statfs: plainStatfs,
    setxattr() {
      throw new NineError("EOPNOTSUPP", "Control files have no extended attributes");
    },
    readlink() {
      throw new NineError("EINVAL", "Not a symbolic link");
    },
  };
}

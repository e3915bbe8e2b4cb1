import { type Attr, type FileServer, S, then, type User } from "../../../9p/mod.ts";
import { ROOT_INO } from "../../../state/store/mod.ts";
import type { VolumeStore } from "../store.ts";
import { presentPaths } from "./present_paths.ts";
import type { SnapshotNode } from "./snapshots.ts";

/** The guard's rule for permission bits. */
type Permits = (file: Pick<Attr, "mode" | "uid" | "gid">, user: User, wanted: number) => boolean;

const Want = { READ: 4, EXEC: 1 } as const;

type Past = FileServer<SnapshotNode, undefined>;

/**
 * Makes `chmod` close a file's past too. The guard judges by the mode, so a user other than the owner is shown a mode
 * without the rights that this user lacks today, at the file's path of that time or at the place to which it has moved.
 */
export function withPresentRights(past: Past, store: VolumeStore, permits: Permits): Past {
  const pathsOf = presentPaths(store);

  /** Whether the user has this permission at a path today. Of a deleted file, only the remaining directories count. */
  function holdsToday(names: readonly string[], user: User, wanted: number): boolean {
    const { past: index, seq } = store.index;
    let row = index.node(ROOT_INO, seq);
    for (const name of names) {
      if (row === undefined || (row.mode & S.IFMT) !== S.IFDIR) return true;
      if (!permits(row, user, Want.EXEC)) return false;
      const edge = index.edge(row.ino, name, seq);
      row = edge && index.node(edge.ino, seq);
    }
    // A file that has taken a directory's name says nothing about who may enter that directory.
    if (row === undefined || wanted === Want.EXEC && (row.mode & S.IFMT) !== S.IFDIR) return true;
    return permits(row, user, wanted);
  }

  function narrowed(node: SnapshotNode, attr: Attr, user: User): Attr {
    const isDirectory = (attr.mode & S.IFMT) === S.IFDIR;
    let { mode } = attr;
    for (const wanted of isDirectory ? [Want.READ, Want.EXEC] : [Want.READ]) {
      if (pathsOf(node).every((names) => holdsToday(names, user, wanted))) continue;
      // A file that may be run may be read.
      const lost = isDirectory ? wanted : Want.READ | Want.EXEC;
      mode &= ~(lost * (user.name === attr.uid ? 0o111 : 0o011));
    }
    return { ...attr, mode };
  }

  return {
    ...past,
    getattr(node, handle, call) {
      const { user } = call;
      // An export does not go by modes.
      if (user.standing === "owner" || user.exports) return past.getattr(node, handle, call);
      // A chmod that has been acknowledged may not be in the index yet.
      return then(
        store.lag(),
        () => then(past.getattr(node, handle, call), (attr) => narrowed(node, attr, user)),
      );
    },
  };
}

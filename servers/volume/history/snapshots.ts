import {
  type Attr,
  canWrite,
  CONTENT_XATTR,
  type Entry,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  pathOfText,
  plainAttr,
  type Principal,
  Qt,
  S,
  type User,
} from "../../../9p/mod.ts";
import { type EdgeRow, isPartName, type NodeRow, ROOT_INO } from "../../../state/store/mod.ts";
import { checkRootAname } from "../../../lib/aname.ts";
import { readAfterFetch } from "../absent_contents.ts";
import { attrOf } from "../tree/inode.ts";
import type { StoredContent, VolumeStore } from "../store.ts";
import { readThin } from "../thin_contents.ts";

/** Matches the start of a time used as a name. */
const TIME = /^\d{4}-\d\d-\d\d/;
/** One version of a file: `@INODE.VERSION`. */
const VERSION = /^@(\d{1,15})\.(\d{1,15})$/;

/** A file in a snapshot, or the directory of all snapshots, which has no row. */
export class SnapshotNode {
  readonly children = new Map<string, WeakRef<SnapshotNode>>();
  content: StoredContent | undefined;

  constructor(
    readonly parent: SnapshotNode | undefined,
    readonly name: string,
    /** The journal record after which the tree is shown. */
    readonly seq: number,
    readonly row: NodeRow | undefined,
  ) {}
}

/**
 * Serves a volume's past read-only, with one directory per snapshot. A walk also accepts a time, such as
 * `2026-11-25T22:10`, and gets the last kept tree at or before it. Times are not listed.
 */
export function snapshots(
  store: VolumeStore,
  owned: { readonly uid: Principal; readonly gid: Principal },
): FileServer<SnapshotNode, undefined> {
  const root = new SnapshotNode(undefined, "/", 0, undefined);
  const startedSec = Math.floor(Date.now() / 1000);

  function child(
    parent: SnapshotNode,
    name: string,
    seq: number,
    row: () => NodeRow | undefined,
  ): SnapshotNode {
    const found = find(parent, name, seq, row);
    if (found === undefined) {
      throw new NineError("ENOENT", `Walk to ${name}: no such name in the snapshot`);
    }
    return found;
  }

  /** Returns the same node for as long as anything refers to it. */
  function find(
    parent: SnapshotNode,
    name: string,
    seq: number,
    row: () => NodeRow | undefined,
  ): SnapshotNode | undefined {
    const known = parent.children.get(name)?.deref();
    if (known !== undefined && known.seq === seq) return known;
    const found = row();
    if (found === undefined) return undefined;
    const made = new SnapshotNode(parent, name, seq, found);
    parent.children.set(name, new WeakRef(made));
    return made;
  }

  /**
   * Wait for the index: recently acknowledged changes are in no version yet, and may precede the requested
   * time.
   */
  function walkRoot(name: string, user: User): MaybePromise<SnapshotNode> {
    const lag = VERSION.test(name) || TIME.test(name) ? store.lag() : undefined;
    return lag === undefined ? walkNow(name, user) : lag.then(() => walkNow(name, user));
  }

  function walkNow(name: string, user: User): SnapshotNode {
    const { past } = store.index;
    const version = VERSION.exec(name);
    if (version !== null) return walkVersion(name, Number(version[1]), Number(version[2]), user);
    const seq = past.recordNamed(name);
    if (seq === undefined) {
      throw new NineError("ENOENT", `There is no snapshot ${name}, and no history of such a time`);
    }
    return child(root, name, seq, () => past.node(ROOT_INO, seq));
  }

  /** Only for the owner, because this bypasses the permissions of the directories above the file. */
  function walkVersion(name: string, ino: number, version: number, user: User): SnapshotNode {
    if (user.standing !== "owner") throw new NineError("EACCES", `Only the owner may read ${name}`);
    return child(root, name, 0, () => {
      const found = store.index.past.version(ino, version);
      return found && (found.mode & S.IFMT) === S.IFREG ? found : undefined;
    });
  }

  const qid = ({ row, seq }: SnapshotNode) => {
    if (row === undefined) return { type: Qt.DIR, version: 0, path: 1 };
    const { type, version } = attrOf(row).qid;
    return { type, version, path: pathOfText(`${seq}/${row.ino}/${row.version}`) };
  };
  const attr = (node: SnapshotNode): Attr =>
    node.row === undefined
      ? plainAttr(qid(node), S.IFDIR | 0o555, owned.uid, owned.gid, startedSec)
      : { ...attrOf(node.row), qid: qid(node) };

  return {
    attach(aname) {
      checkRootAname(aname);
      return root;
    },
    qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? root,
    walk(dir, name, { user }) {
      if (dir.row === undefined) return walkRoot(name, user);
      const { past } = store.index;
      const edge = past.edge(dir.row.ino, name, dir.seq);
      return child(dir, name, dir.seq, () => edge && past.node(edge.ino, dir.seq));
    },
    getattr: attr,
    open({ row, name }, flags) {
      if (canWrite(flags) || flags & O.TRUNC) {
        throw new NineError("EROFS", `${name} is in a snapshot, which is read-only`);
      }
      const type = (row?.mode ?? S.IFDIR) & S.IFMT;
      if (type !== S.IFREG && type !== S.IFDIR) {
        throw new NineError("ENXIO", "A special file in a snapshot has no device behind it");
      }
      return undefined;
    },
    read(node, _handle, offset, into, call) {
      const { content, size } = node.row!;
      if (content === null) return 0;
      const reading = readThin(store, content, size, [offset, into.byteLength], call);
      if (reading) return reading;
      node.content ??= store.openContent(content);
      try {
        return node.content.read(offset, into);
      } catch (thrown) {
        return readAfterFetch(
          store,
          {
            offset,
            count: into.byteLength,
            content: () => content,
            read: (into) => node.content!.read(offset, into),
          },
          thrown,
          call,
        );
      }
    },
    list(dir, _handle, cookie, max, withAttr) {
      const entry = (node: SnapshotNode, cookie: number): Entry => {
        const about = attr(node);
        return {
          name: node.name,
          qid: about.qid,
          cookie,
          mode: about.mode,
          attr: withAttr ? about : undefined,
        };
      };
      const { past } = store.index;
      if (dir.row === undefined) {
        const from = Number(cookie);
        return past.snapshots().slice(from, from + max).map(({ name, seq }, i) =>
          entry(child(root, name, seq, () => past.node(ROOT_INO, seq)), from + i + 1)
        );
      }
      const ofDirectory = ({ name, eid, ino }: EdgeRow): Entry[] => {
        // An unfinished copy would never be finished here.
        if (isPartName(name)) return [];
        const found = find(dir, name, dir.seq, () => past.node(ino, dir.seq));
        return found === undefined ? [] : [entry(found, eid)];
      };
      // If history was thinned since the walk to this time, some files are gone. Go on to the remaining ones.
      for (let after = Number(cookie);;) {
        const edges = past.list(dir.row.ino, dir.seq, after, max);
        const entries = edges.flatMap(ofDirectory);
        if (entries.length > 0 || edges.length === 0) return entries;
        after = edges[edges.length - 1].eid;
      }
    },
    readlink({ row, name }) {
      if (row === undefined || (row.mode & S.IFMT) !== S.IFLNK) {
        throw new NineError("EINVAL", `${name} is not a symbolic link`);
      }
      return row.target;
    },
    getxattr({ row, seq }, name) {
      if (name === CONTENT_XATTR && row?.content) return new TextEncoder().encode(row.content.toHex());
      const value = row && store.index.past.xattrs(row.ino, seq).get(name);
      if (!value) throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      return value;
    },
    listxattr: ({ row, seq }) => row ? [...store.index.past.xattrs(row.ino, seq).keys()] : [],
  };
}

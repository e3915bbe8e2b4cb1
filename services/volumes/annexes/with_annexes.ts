import {
  type Attr,
  type Entry,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  NineError,
  type RequestContext,
  S,
  SplicedListing,
  then,
  type U64,
} from "../../../9p/mod.ts";
import type { Dentry as HostDentry } from "../../../servers/host/mod.ts";
import { Dentry } from "../../../servers/volume/mod.ts";
import { filteredPage } from "../../../lib/pages/filtered_page.ts";
import type { Annexes } from "./annexes.ts";
import type { LocalRule } from "./local_rule.ts";

/** The least disk space that a new local file takes. */
const FILE_BYTES = 4096;

/** A file of the volume, or a local one. */
type Node = Dentry | HostDentry;
type Server = Required<
  Omit<
    FileServer<Node, object>,
    "removable" | "holderOfNew" | "hasGlobalQids"
  >
>;

/**
 * A volume with local folders in it, of which the volume and its copies know nothing.
 *
 * 1. The rule decides where a file goes when it is made. Files stay where they are when the rule changes.
 * 2. A local entry hides an entry of the volume that has its name.
 * 3. Local files are another file system: renames and links between the two are EXDEV, for which mv(1) copies.
 */
export function withAnnexes(annexes: Annexes, rule: () => LocalRule | undefined): Server {
  const volume = annexes.volume as unknown as Server;
  const of = (node: Node) => node instanceof Dentry ? volume : annexes.server as unknown as Server;
  const annexOf = (node: Node, call: RequestContext) =>
    node instanceof Dentry ? annexes.of(node, call) : undefined;
  /** Local files are on the volume's disk, and leave its reserve alone. */
  const admit = (node: Node, bytes: number) => node instanceof Dentry || annexes.store.admitBeside(bytes);
  /** By the handle of the open directory. */
  const listings = new WeakMap<object, SplicedListing>();

  /** Both servers walk at once. */
  function find(dir: Node | undefined, name: string, call: RequestContext): Node | undefined {
    try {
      return dir && of(dir).walk(dir, name, call) as Node;
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOENT) return undefined;
      throw thrown;
    }
  }

  function isLocal(dir: Dentry, name: string, isDirectory: boolean): boolean {
    return !dir.removed && (rule()?.(isDirectory ? dir.pathTo(name) : dir.path) ?? false);
  }

  /** The directory that gets a new name: `dir` or its annex. EEXIST where the other one has the name. */
  function holderOf(dir: Node, name: string, isDirectory: boolean, call: RequestContext): Node {
    if (!(dir instanceof Dentry)) return dir;
    const local = isLocal(dir, name, isDirectory);
    if (find(local ? dir : annexes.of(dir, call), name, call)) throw exists(dir, name);
    return local ? annexes.ensure(dir, call) : dir;
  }

  function renameShared(
    node: Dentry,
    dir: Node,
    name: string,
    noReplace: boolean,
    call: RequestContext,
  ): MaybePromise<void> {
    if (!(dir instanceof Dentry)) throw crossing(node);
    if (find(annexes.of(dir, call), name, call)) throw noReplace ? exists(dir, name) : crossing(node);
    // A folder may get a local name, as cargo's `target` does. What is made in it from then on is local.
    if (isLocal(dir, name, false) && !isLocal(node.parent, node.name, false)) throw crossing(node);
    if (node.inode.isDirectory && !noReplace && !annexes.isEmpty) {
      const replaced = find(dir, name, call);
      if (replaced instanceof Dentry && replaced !== node) annexes.remove(replaced, call);
    }
    return volume.rename(node, dir, name, noReplace, call);
  }

  function renameLocal(
    node: HostDentry,
    dir: Node,
    name: string,
    noReplace: boolean,
    call: RequestContext,
  ): MaybePromise<void> {
    if (!(dir instanceof Dentry)) return of(node).rename(node, dir, name, noReplace, call);
    const hidden = find(dir, name, call) as Dentry | undefined;
    if (hidden && noReplace) throw exists(dir, name);
    const { isDir } = node.inode;
    if (!isLocal(dir, name, isDir) || hidden && (isDir || hidden.inode.isDirectory)) throw crossing(node);
    return of(node).rename(node, annexes.ensure(dir, call), name, noReplace, call);
  }

  function listing(
    dir: Node,
    annex: HostDentry,
    handle: object,
    withAttr: boolean,
    call: RequestContext,
  ): SplicedListing {
    const local = annexes.entries(annex, withAttr, call);
    const names = new Set(local.map(({ name }) => name));
    const rest = (cookie: U64, max: number): MaybePromise<Entry[]> =>
      filteredPage(
        cookie,
        (from: U64) => volume.list(dir, handle, from, max, withAttr, call),
        ({ name }) => !names.has(name),
      );
    return new SplicedListing(local, rest);
  }

  return {
    attach: volume.attach,
    parent: (node) => node instanceof Dentry ? node.parent : annexes.directoryOf(node.parent) ?? node.parent,
    walk: (dir, name, call) => find(annexOf(dir, call), name, call) ?? of(dir).walk(dir, name, call),
    getattr(node, handle, call) {
      const attr = of(node).getattr(node, handle, call);
      const annex = annexOf(node, call);
      return annex ? joined(attr as Attr, of(annex).getattr(annex, undefined, call) as Attr) : attr;
    },
    setattr(node, change, handle, call) {
      const annex = change.mtime && annexOf(node, call);
      if (annex) of(annex).setattr(annex, { mtime: change.mtime }, undefined, call);
      return of(node).setattr(node, change, handle, call);
    },
    list(dir, handle, cookie, max, withAttr, call) {
      if (Number(cookie) === 0) {
        const annex = annexOf(dir, call);
        if (annex) listings.set(handle, listing(dir, annex, handle, withAttr, call));
        else listings.delete(handle);
      }
      return listings.get(handle)?.list(cookie, max) ??
        of(dir).list(dir, handle, cookie, max, withAttr, call);
    },
    create(dir, name, what, flags, call) {
      const holder = holderOf(dir, name, false, call);
      admit(holder, FILE_BYTES);
      return of(holder).create(holder, name, what, flags, call);
    },
    make(dir, name, what, call) {
      const holder = holderOf(dir, name, (what.mode & S.IFMT) === S.IFDIR, call);
      admit(holder, FILE_BYTES);
      return of(holder).make(holder, name, what, call);
    },
    link(node, dir, name, call) {
      const holder = holderOf(dir, name, false, call);
      if (of(holder) !== of(node)) throw crossing(node);
      return of(node).link(node, holder, name, call);
    },
    remove(node, call) {
      if (node instanceof Dentry && !node.isRoot) annexes.remove(node, call);
      return of(node).remove(node, call);
    },
    rename: (node, dir, name, noReplace, call) =>
      node instanceof Dentry
        ? renameShared(node, dir, name, noReplace, call)
        : renameLocal(node, dir, name, noReplace, call),
    locks: (node, handle, isLocked) =>
      node instanceof Dentry ? volume.locks?.(node, handle, isLocked) : undefined,
    fsync(node, handle, dataOnly, call) {
      const synced = of(node).fsync(node, handle, dataOnly, call);
      // A local file is found through directories of the volume, and a directory may have local entries.
      if (!(node instanceof Dentry)) return then(synced, () => annexes.store.sync());
      const hasLocal = handle ? annexOf(node, call) : node.inode.isDirectory && !annexes.isEmpty;
      return hasLocal ? then(synced, () => annexes.server.sync()) : synced;
    },

    qid: (node) => of(node).qid(node),
    name: (node) => node.name,
    hold: (node) => of(node).hold(node),
    drop: (node) => of(node).drop(node),
    open: (node, flags, call) => of(node).open(node, flags, call),
    close: (node, handle, call) => of(node).close(node, handle, call),
    read: (node, handle, offset, into, call) => of(node).read(node, handle, offset, into, call),
    lend: (node, handle, offset, length, call) => of(node).lend(node, handle, offset, length, call),
    write(node, handle, offset, data, call) {
      admit(node, data.byteLength);
      return of(node).write(node, handle, offset, data, call);
    },
    readlink: (node, call) => of(node).readlink(node, call),
    statfs: (node, call) => of(node).statfs(node, call),
    getxattr: (node, name, call) => of(node).getxattr(node, name, call),
    listxattr: (node, call) => of(node).listxattr(node, call),
    setxattr: (node, name, value, flags, call) => of(node).setxattr(node, name, value, flags, call),
  };
}

/** A directory's attributes, with the subdirectories and the last change of its annex. */
function joined(attr: Attr, annex: Attr): Attr {
  const isNewer = (annex.mtimeSec - attr.mtimeSec || annex.mtimeNsec - attr.mtimeNsec) > 0;
  const { mtimeSec, mtimeNsec } = isNewer ? annex : attr;
  // btrfs counts no subdirectories, and says so by a count of 1.
  return { ...attr, mtimeSec, mtimeNsec, nlink: annex.nlink < 2 ? 1 : attr.nlink + annex.nlink - 2 };
}

function exists(dir: Dentry, name: string): NineError {
  return new NineError("EEXIST", `${dir.pathTo(name)} already exists`);
}

function crossing({ name }: Node): NineError {
  return new NineError("EXDEV", `${name} would go between a local folder and its volume: copy it instead`);
}

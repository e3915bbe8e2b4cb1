import { countedUnit } from "../../os/libc/disk_space.ts";
import { canWrite, Errno, errnoOf, NineError, O } from "../../9p/interface/mod.ts";
import type { FileServer, StatFs, U64, Watch, Watcher } from "../../9p/mod.ts";
import { c, errno, failure, OPEN, SIG_IGN, SIGXFSZ } from "../../os/libc/mod.ts";
import { setattr } from "./operations/change.ts";
import { create, make } from "./operations/creation.ts";
import { fsync, read, write } from "./operations/data.ts";
import type { FileWatch } from "./file_watch.ts";
import type { Handle } from "./handle.ts";
import { Inotify } from "./libc/inotify.ts";
import { list } from "./operations/listing.ts";
import { machineLocks } from "./machine_locks.ts";
import { walkAround } from "./operations/walk_around.ts";
import { link, readlink, remove, rename, walk } from "./operations/names.ts";
import { closeHandle, open } from "./operations/open.ts";
import type { Dentry } from "./dentry.ts";
import { type HostOptions, HostTree } from "./tree.ts";
import { type Name, Watches, watchesMax } from "./watches.ts";
import { getxattr, listxattr, setxattr } from "./operations/xattr.ts";

/** Every function of a FileServer, and an end: disposing closes every descriptor, and nothing works afterwards. */
export type HostServer =
  & Required<
    Omit<FileServer<Dentry, Handle>, "removable" | "holderOfNew">
  >
  & Disposable
  & {
    /** Resolves when all that was written to the folder's filesystem is on disk. */
    sync(): Promise<void>;
    /** Reports what other programs change, by inotify, to one watcher at a time. */
    readonly watch: Watch<Dentry>;
    /** Adds a file or directory to a watch. False if its changes could go unheard. */
    watchFile(dentry: Dentry, watch: FileWatch): boolean;
  };

/**
 * Serves a folder of this machine (Linux, with /proc), with the rights of this process. All is done at once
 * by system calls, except waiting: for fifos and terminals, and for a disk to be in sync.
 *
 * Nothing outside the folder is reached, by `..`, by a symlink (they are served as symlinks, never followed)
 * or by a race; what is mounted below the folder belongs to it. A file is known by (device, inode, time of
 * birth). When another program replaces, moves or removes a file, its fids get ESTALE within a second; an
 * open file goes on. The folder itself is found by its path: when that leads to another folder, the other one
 * is served within a second.
 *
 * @throws NineError if the folder cannot be opened.
 */
export function host(folder: string, options: HostOptions): HostServer {
  // A write beyond RLIMIT_FSIZE is to be EFBIG for that client, not the end of the process.
  c.signal(SIGXFSZ, SIG_IGN);
  const tree = new HostTree(folder, options);
  const { descriptors, dentries } = tree;

  /** Wraps each operation: the descriptors that it opens stay open until the next one. */
  const begin =
    <A extends unknown[], R>(operation: (tree: HostTree, ...args: A) => R | Promise<R>) =>
    (...args: A): R | Promise<R> => {
      const settling = options.ownMounts?.settle();
      if (settling !== undefined) return settling.then(() => begin(operation)(...args));
      descriptors.begin();
      return operation(tree, ...args);
    };

  /** `names`: all that the operation changes, which are not reported as changes by others. */
  const changing =
    <A extends unknown[], R>(
      operation: (tree: HostTree, ...args: A) => R,
      names: NoInfer<(...args: A) => Name[]>,
    ) =>
    (tree: HostTree, ...args: A): R => {
      const own = tree.watches && names(...args);
      return own?.length ? tree.watches!.own(own, () => operation(tree, ...args)) : operation(tree, ...args);
    };
  const ownWrite = changing(write, eventNamesOf);

  function watch(tree: HostTree, dir: Dentry, watcher: Watcher): number | undefined {
    const fd = tree.directory(dir);
    if (watcher.signal.aborted) return undefined;
    if (!tree.watches) {
      const inotify = Inotify.open();
      if (!inotify) return undefined;
      tree.watches = new Watches(inotify, watcher, begin(walk), options.watchesMax ?? watchesMax());
      watcher.signal.addEventListener("abort", () => tree.stopWatching());
    }
    return tree.watches.watcher === watcher ? tree.watches.add(dir, fd) : undefined;
  }

  function watchFile(dentry: Dentry, watch: FileWatch): boolean {
    if (options.ownMounts?.settle() !== undefined) throw new NineError("EAGAIN", "The mounts are being read");
    descriptors.begin();
    const fd = descriptors.of(dentry);
    const { inode } = dentry;
    if (dentry.isRoot) watch.addCheck(() => isRoot(inode));
    return watch.add(inode, fd);
  }

  /** No event tells that the folder's path leads to another folder. */
  function isRoot(inode: Dentry["inode"]): boolean {
    if (options.ownMounts?.settle() !== undefined) return false;
    descriptors.begin();
    try {
      descriptors.of(tree.root);
    } catch {
      // The caller then looks at the files, and gets the error.
      return false;
    }
    return tree.root.inode === inode;
  }

  return {
    hasGlobalQids: true,

    attach(aname) {
      if (aname !== "" && aname !== "/") {
        throw new NineError("ENOENT", `No tree ${JSON.stringify(aname)}; this server has one, "/"`);
      }
      return tree.root;
    },

    qid: (dentry) => dentry.inode.qid(),
    name: (dentry) => dentry.name,
    parent: (dentry) => dentry.parent,
    hold: (dentry) => dentries.hold(dentry),
    drop: (dentry) => dentries.drop(dentry),

    walk: begin(options.home === undefined ? walk : walkAround(options.home)),
    getattr: begin((tree, dentry, handle) => {
      if (dentry.inode.isDir) tree.watches?.gather();
      tree.look(dentry, handle);
      return tree.attr(dentry.inode.qid());
    }),
    setattr: begin(changing(setattr, eventNamesOf)),

    open: begin(changing(open, (dentry, flags) => flags & O.TRUNC ? eventNamesOf(dentry) : [])),
    create: begin(changing(create, (dir, name) => [[dir, name]])),
    make: begin(changing(make, (dir, name) => [[dir, name]])),
    close: begin(changing(closeHandle, (dentry, { flags }) => canWrite(flags) ? eventNamesOf(dentry) : [])),
    read: (dentry, handle, offset, into, call) => read(tree, dentry, handle, offset, into, call),
    lend: (_dentry, handle, offset, length) => tree.windows.lend(handle, offset, length),
    write: (dentry, handle, offset, data, call) => ownWrite(tree, dentry, handle, offset, data, call),
    list: begin(list),
    fsync: begin(fsync),
    locks: (dentry, handle) => machineLocks(tree, dentry, handle),

    remove: begin(changing(remove, eventNamesOf)),
    rename: begin(changing(rename, (dentry, dir, name) => [...eventNamesOf(dentry), [dir, name]])),
    link: begin(changing(link, (_dentry, dir, name) => [[dir, name]])),
    readlink: begin(readlink),
    statfs: begin(statfs),

    getxattr: begin(getxattr),
    listxattr: begin(listxattr),
    setxattr: begin(changing(setxattrOfSameVersion, eventNamesOf)),
    watch: begin(watch),
    watchFile,

    async sync() {
      descriptors.begin();
      const fd = folderToSync(tree);
      if (fd === undefined) return;
      try {
        if (await c.syncfsInThread(fd) < 0) throw new NineError("EIO", `Sync the filesystem of ${folder}`);
      } finally {
        c.close(fd);
      }
    },
    [Symbol.dispose]: () => tree.close(),
  };
}

/** Where inotify reports a change of the dentry's file. */
function eventNamesOf(dentry: Dentry): Name[] {
  return [[dentry.parent, dentry.name], [dentry, ""]];
}

/** Undefined where the folder has gone. syncfs(2) refuses the O_PATH descriptors that dentries have. */
function folderToSync(tree: HostTree): number | undefined {
  try {
    return tree.openAnew(tree.root, OPEN.DIRECTORY);
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) return undefined;
    throw thrown;
  }
}

/** `struct statfs`: words of 64 bits, but f_fsid, which is two of 32. */
const statfsWords = new BigUint64Array(new ArrayBuffer(120));
const statfsBytes = new Uint8Array(statfsWords.buffer);

function statfs(tree: HostTree, dentry: Dentry): StatFs {
  if (c.fstatfs(tree.descriptors.of(dentry), statfsBytes) < 0) {
    throw failure(errno(), `Ask for the filesystem of ${tree.pathOf(dentry)}`);
  }
  const [type, , blocks, bfree, bavail, files, ffree] = Array.from(statfsWords.subarray(0, 7), Number);
  return {
    type,
    // 9P has only one size, which its clients take for the unit of the counts.
    bsize: countedUnit(statfsWords),
    blocks,
    bfree,
    bavail,
    files,
    ffree,
    fsid: u64(statfsWords[7]),
    namelen: Number(statfsWords[8]),
  };
}

function u64(value: bigint): U64 {
  return value < 2n ** 53n ? Number(value) : value;
}

/** A version, and so an ETag, stands for the contents (RFC 4918, 8.6). Linux moves the time of change for an attribute too. */
const setxattrOfSameVersion: typeof setxattr = (tree, dentry, ...change) => {
  if (!dentry.inode.isRegular) return setxattr(tree, dentry, ...change);
  tree.look(dentry);
  const restore = dentry.inode.keepVersion();
  setxattr(tree, dentry, ...change);
  tree.look(dentry);
  restore();
};

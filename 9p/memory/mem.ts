import { answerSeek, checkListable, NineError, O, plainStatfs, primaryGroup, S } from "../interface/mod.ts";
import type { Change, Created, Creation, FileServer, Principal, StatFs, Timestamp } from "../mod.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { withoutSetid } from "../../lib/without_setid.ts";
import { Inode } from "./inode.ts";
import { wallTime } from "../../lib/time/wall_clock.ts";
import { Dentry, isWithin } from "./dentry.ts";
import { bytesOfAttribute, bytesOfName, bytesOfText, INODE_BYTES, Space } from "./space.ts";
import { STORED_PATH_MIN } from "../looks_computed.ts";

export interface MemOptions {
  /** Owner and group of the root directory. */
  readonly uid?: Principal;
  readonly gid?: Principal;
  /** Permission bits of the root directory. */
  readonly mode?: number;
  /** Memory limit for all files: contents, names, attributes and each file's overhead. */
  readonly bytesMax?: number;
  readonly clock?: () => Timestamp;
}

interface Handle {
  readonly append: boolean;
}

const XATTR_CREATE = 1;
const XATTR_REPLACE = 2;
/** Bytes of names and values of extended attributes that one file may have. */
const XATTRS_BYTES_MAX = 256 * 1024;

/** A complete read-write tree in memory: the reference for what every other server should do. */
export function mem(options: MemOptions = {}): FileServer<Dentry, Handle> {
  const clock = options.clock ?? wallTime;
  const space = new Space(options);
  let lastPath = STORED_PATH_MIN;
  /** With the root. As on tmpfs, each hard link counts. */
  let nameCount = 1;

  function inodeFor(what: Creation, gid: Principal): Inode {
    const { flags = 0, rdev = 0, target = "" } = what;
    return new Inode({ ...what, flags, rdev, target, gid, path: ++lastPath, now: clock() }, space);
  }

  const root = new Dentry(
    undefined,
    "/",
    inodeFor(
      { mode: S.IFDIR | (options.mode ?? 0o755), uid: options.uid ?? "owner" },
      options.gid ?? "owner",
    ),
  );
  root.inode.nlink = 1;

  function directoryOf(dir: Dentry) {
    const { directory } = dir.inode;
    if (!directory) throw new NineError("ENOTDIR", `${dir.name} is not a directory`);
    return directory;
  }

  /** The directory, about to get a new name. */
  function openDirectory(dir: Dentry, name: string) {
    const directory = directoryOf(dir);
    if (dir.removed) {
      throw new NineError("ENOENT", `The directory ${dir.name} was removed: nothing can be made in it`);
    }
    if (directory.get(name)) throw new NineError("EEXIST", `${name} is in ${dir.name} already`);
    return directory;
  }

  function put(dir: Dentry, name: string, inode: Inode, by: Principal): Dentry {
    const directory = openDirectory(dir, name);
    space.take(bytesOfName(name));
    const dentry = new Dentry(dir, name, inode);
    directory.add(dentry);
    nameCount++;
    inode.nlink++;
    dir.inode.touched(by, clock());
    return dentry;
  }

  function take(dentry: Dentry, by: Principal): void {
    const { parent, inode } = dentry;
    if (!parent) throw new NineError("EBUSY", "The root cannot be removed");
    if (dentry.removed) throw new NineError("ENOENT", `${dentry.name} was removed already`);
    parent.inode.directory!.remove(dentry);
    dentry.removed = true;
    space.take(-bytesOfName(dentry.name));
    nameCount--;
    inode.nlink--;
    inode.ctime = clock();
    inode.freeIfUnused();
    parent.inode.touched(by, clock());
  }

  function make(dir: Dentry, name: string, what: Creation, group: Principal): Dentry {
    openDirectory(dir, name);
    const inherits = (dir.inode.mode & S.ISGID) !== 0;
    const setgid = inherits && (what.mode & S.IFMT) === S.IFDIR ? S.ISGID : 0;
    const gid = inherits ? dir.inode.gid : what.gid ?? group;
    const inode = inodeFor({ ...what, mode: what.mode | setgid }, gid);
    try {
      inode.take(INODE_BYTES + bytesOfText(inode.target));
      return put(dir, name, inode, what.uid);
    } catch (thrown) {
      inode.freeIfUnused();
      throw thrown;
    }
  }

  /** rename(2)'s conditions on the file that is replaced. */
  function checkReplaceable(from: Dentry, onto: Dentry): void {
    const directory = onto.inode.directory;
    if (directory && !from.inode.isDirectory) throw new NineError("EISDIR", `${onto.name} is a directory`);
    if (!directory && from.inode.isDirectory) {
      throw new NineError("ENOTDIR", `${onto.name} is not a directory`);
    }
    if (directory && directory.size > 0) {
      throw new NineError("ENOTEMPTY", `${onto.name} has ${directory.size} entries`);
    }
  }

  return {
    attach(aname) {
      checkRootAname(aname);
      return root;
    },
    qid: (dentry) => dentry.inode.qid(),
    name: (dentry) => dentry.name,
    parent: (dentry) => dentry.parent ?? root,

    hold(dentry) {
      dentry.inode.holds++;
    },
    drop({ inode }) {
      inode.holds--;
      inode.freeIfUnused();
    },

    walk(dir, name) {
      const dentry = directoryOf(dir).get(name);
      if (!dentry) throw new NineError("ENOENT", `No ${name} in ${dir.name}`);
      return dentry;
    },

    getattr: (dentry) => dentry.inode.attr(),

    setattr({ inode }, change, _handle, { user }) {
      if (change.size !== undefined && !inode.bytes) {
        throw new NineError("EINVAL", "Only regular files have a size to set");
      }
      const now = clock();
      if (change.size !== undefined && change.size !== inode.bytes!.size) {
        inode.bytes!.truncate(change.size);
        inode.touched(user.name, now);
      }
      setOwnerAndMode(inode, change);
      if (change.flags !== undefined) inode.flags = change.flags & Inode.flagsMask;
      if (change.atime) inode.atime = change.atime === "now" ? now : change.atime;
      if (change.mtime) inode.mtime = change.mtime === "now" ? now : change.mtime;
      inode.ctime = now;
    },

    open({ inode }, flags, { user }) {
      const type = inode.mode & S.IFMT;
      if (type !== S.IFREG && type !== S.IFDIR) {
        throw new NineError("ENXIO", "This special file has no device behind it");
      }
      if (flags & O.TRUNC && inode.bytes) {
        inode.bytes.truncate(0);
        inode.touched(user.name, clock());
      }
      return { append: (flags & O.APPEND) !== 0 };
    },

    create(dir, name, what, flags, { user }): Created<Dentry, Handle> {
      return {
        node: make(dir, name, what, primaryGroup(user)),
        handle: { append: (flags & O.APPEND) !== 0 },
      };
    },

    make: (dir, name, what, { user }) => make(dir, name, what, primaryGroup(user)),

    read({ inode }, _handle, offset, into) {
      const count = inode.bytes!.read(offset, into);
      if (count > 0) inode.atime = clock();
      return count;
    },

    lend({ inode }, _handle, offset, length) {
      const lent = inode.bytes!.lend(offset, length);
      if (lent) inode.atime = clock();
      return lent;
    },

    write({ inode }, handle, offset, data, { user }) {
      const { bytes } = inode;
      const at = handle.append ? bytes!.size : offset;
      try {
        bytes!.write(at, data);
      } finally {
        inode.touched(user.name, clock());
      }
      if (user.standing !== "owner") inode.mode = withoutSetid(inode.mode);
      return data.byteLength;
    },

    list(dir, _handle, cookie, max, withAttr) {
      return directoryOf(dir).list(Number(cookie), max).map(({ name, cookie, inode }) => ({
        name,
        cookie,
        qid: inode.qid(),
        mode: inode.mode,
        attr: withAttr ? inode.attr() : undefined,
      }));
    },

    remove(dentry, { user }) {
      const entries = dentry.inode.directory?.size ?? 0;
      if (entries > 0) throw new NineError("ENOTEMPTY", `${dentry.name} has ${entries} entries`);
      take(dentry, user.name);
    },

    rename(dentry, dir, name, noReplace, { user }) {
      if (!dentry.parent) throw new NineError("EBUSY", "The root cannot be renamed");
      if (dentry.removed) throw new NineError("ENOENT", `${dentry.name} was removed`);
      if (isWithin(dir, dentry)) throw new NineError("EINVAL", `${dentry.name} cannot move below itself`);
      const onto = directoryOf(dir).get(name);
      if (onto && noReplace) throw new NineError("EEXIST", `${name} is in ${dir.name} already`);
      // rename(2): two names of one file stay as they are.
      if (onto?.inode === dentry.inode) return;
      if (dir.removed) throw new NineError("ENOENT", `The directory ${dir.name} was removed`);
      if (onto) checkReplaceable(dentry, onto);
      space.take(bytesOfName(name) - bytesOfName(dentry.name));
      if (onto) take(onto, user.name);
      dentry.parent.inode.directory!.remove(dentry);
      dentry.parent.inode.touched(user.name, clock());
      dentry.parent = dir;
      dentry.name = name;
      dir.inode.directory!.add(dentry);
      dir.inode.touched(user.name, clock());
      dentry.inode.ctime = clock();
    },

    link(dentry, dir, name, { user }) {
      if (dentry.inode.nlink === 0) {
        throw new NineError("ENOENT", `${dentry.name} was removed, and cannot be linked to`);
      }
      put(dir, name, dentry.inode, user.name);
      dentry.inode.ctime = clock();
    },

    readlink({ inode }) {
      if ((inode.mode & S.IFMT) !== S.IFLNK) throw new NineError("EINVAL", "Not a symbolic link");
      return inode.target;
    },

    statfs: (): StatFs => {
      const blocks = Math.floor(space.bytesMax / 4096);
      // The limit may have been lowered below what the files take.
      const bytesFree = Math.max(0, space.bytesMax - space.bytesUsed);
      const free = Math.floor(bytesFree / 4096);
      const ffree = Math.floor(bytesFree / (INODE_BYTES + bytesOfName("")));
      return { ...plainStatfs(), blocks, bfree: free, bavail: free, files: nameCount + ffree, ffree };
    },

    getxattr({ inode: { bytes, xattrs } }, name) {
      const value = (bytes && answerSeek(name, (whence, offset) => bytes.seek(whence, offset))) ??
        xattrs.get(name);
      if (!value) throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      return value;
    },
    listxattr: ({ inode }) => [...inode.xattrs.keys()],
    setxattr({ inode }, name, value, flags) {
      if (name.startsWith("system.posix_acl_") && value !== null) {
        // cp -a sets the mode by an access list, and by chmod only where that is refused.
        throw new NineError("EOPNOTSUPP", "A tree in memory has no access lists: set the mode instead");
      }
      const present = inode.xattrs.has(name);
      if (flags & XATTR_CREATE && present) {
        throw new NineError("EEXIST", `Attribute ${JSON.stringify(name)} is there`);
      }
      if ((flags & XATTR_REPLACE || value === null) && !present) {
        throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      }
      const before = inode.xattrs.get(name);
      const bytesBefore = before ? bytesOfAttribute(name, before) : 0;
      if (value === null) {
        inode.xattrs.delete(name);
        inode.take(-bytesBefore);
      } else {
        checkListable(inode.xattrs.keys(), name);
        let held = name.length + value.byteLength;
        for (const [other, bytes] of inode.xattrs) {
          if (other !== name) held += other.length + bytes.byteLength;
        }
        if (held > XATTRS_BYTES_MAX) {
          throw new NineError(
            "ENOSPC",
            `The file's attributes would have ${held} bytes, but at most ${XATTRS_BYTES_MAX} are allowed`,
          );
        }
        inode.take(bytesOfAttribute(name, value) - bytesBefore);
        inode.xattrs.set(name, value);
      }
      inode.ctime = clock();
    },
  };
}

function setOwnerAndMode(inode: Inode, change: Change): void {
  const chowned = change.uid !== undefined || change.gid !== undefined;
  inode.uid = change.uid ?? inode.uid;
  inode.gid = change.gid ?? inode.gid;
  // chown(2): a file that changes hands does not keep its setuid and setgid bits.
  if (chowned && !inode.isDirectory) inode.mode = withoutSetid(inode.mode);
  if (change.mode !== undefined) inode.mode = (inode.mode & S.IFMT) | change.mode;
}

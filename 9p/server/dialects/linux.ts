/** The requests that only 9P2000.L has, but for locks. */
import { flagsOf, SET_FLAGS } from "../../flags_in_mode.ts";
import { NONUNAME } from "../../principal.ts";
import { NineError } from "../../../os/mod.ts";
import { O, S } from "../../qid.ts";
import { IOHDRSZ } from "../../wire/codec.ts";
import { type Message, MESSAGES } from "../../wire/messages.ts";
import { BULK_XATTR, DISCARD_XATTR, NO_REPLACE_XATTR } from "../../xattrs.ts";
import { LISTED_BYTES_MAX } from "./common.ts";
import { becomeFile, isExists, type Opened, openedAsMade, openFid, openNode } from "./opening.ts";
import { dotsAfter } from "./dots.ts";
import { type Fid, isDirectory } from "../fid.ts";
import type { Change, Creation, Entry, MaybePromise } from "../file_server.ts";
import { plainStatfs, then } from "../file_server.ts";
import type { Handlers, Session } from "../session.ts";
import { link } from "./hard_link.ts";
import { getattrOf, makedev } from "../modes.ts";
import { checkNewName, checkXattrName } from "./names.ts";
import type { Request } from "../request.ts";
import { attempt } from "../../../lib/async/maybe_promise.ts";
import { isForeignClient } from "./foreign_client.ts";

/** Of the flags that clients send along, those that mean something to a server. */
export const OPEN_FLAGS = O.ACCMODE | O.TRUNC | O.APPEND | O.NONBLOCK | O.SYNC | O.DSYNC;
const PERMISSIONS = 0o7777;
/** Linux's XATTR_SIZE_MAX, bytes. */
const XATTR_BYTES_MAX = 65536;
/** unlinkat(2). */
const AT_REMOVEDIR = 0x200;
/** P9_SETATTR_* */
const Set = { MODE: 1, UID: 2, GID: 4, SIZE: 8, ATIME: 0x10, MTIME: 0x20, ATIME_SET: 0x80, MTIME_SET: 0x100 };
/** The file types that mknod(2) makes. */
const NODE_TYPES: readonly number[] = [S.IFREG, S.IFCHR, S.IFBLK, S.IFIFO, S.IFSOCK];
/** About what an entry of Rreaddir takes; a list asks for as many as may fit, and the rest is asked for again. */
const ENTRY_BYTES = 32;
/** qid[13] offset[8] type[1] and the length of the name. */
const ENTRY_HEADER_BYTES = 24;

export const linux: Handlers<
  | "Tstatfs"
  | "Tlopen"
  | "Tlcreate"
  | "Tsymlink"
  | "Tmknod"
  | "Trename"
  | "Treadlink"
  | "Tgetattr"
  | "Tsetattr"
  | "Txattrwalk"
  | "Txattrcreate"
  | "Treaddir"
  | "Tfsync"
  | "Tlink"
  | "Tmkdir"
  | "Trenameat"
  | "Tunlinkat"
> = {
  Tgetattr(session, { fid: number, requestMask }, request) {
    const fid = session.fid(number, request).asFile();
    request.needsLength = isForeignClient(session, requestMask);
    const later = session.server.getattr(fid.node, fid.handle, request);
    const { principals } = session.engine;
    if (!(later instanceof Promise)) {
      return request.reply("Rgetattr", getattrOf(later, requestMask, principals));
    }
    return session.during(
      fid,
      request,
      later.then((attr) => request.reply("Rgetattr", getattrOf(attr, requestMask, principals))),
    );
  },

  Tsetattr(session, message, request) {
    const fid = session.fid(message.fid, request).asFile();
    const change = changeOf(session, message);
    if (Object.keys(change).length === 0) return request.reply("Rsetattr", {});
    if (!session.server.setattr) throw new NineError("EROFS", "The file server cannot change attributes");
    if (change.size !== undefined && isDirectory(session.server.qid(fid.node))) {
      throw new NineError("EISDIR", "The size of a directory cannot be set");
    }
    const later = session.server.setattr(fid.node, change, fid.handle, request);
    return session.during(fid, request, then(later, () => request.reply("Rsetattr", {})));
  },

  Tstatfs(session, { fid: number }, request) {
    const fid = session.fid(number, request).asFile();
    if (!session.server.statfs) return request.reply("Rstatfs", plainStatfs());
    const later = session.server.statfs(fid.node, request);
    return session.during(fid, request, then(later, (statfs) => request.reply("Rstatfs", statfs)));
  },

  Tlopen(session, { fid: number, flags }, request) {
    const fid = session.fid(number, request).asClosedFile();
    const isDir = isDirectory(session.server.qid(fid.node));
    if (flags & O.DIRECTORY && !isDir) {
      throw new NineError("ENOTDIR", "O_DIRECTORY for a file that is not a directory");
    }
    if (isDir && flags & (O.ACCMODE | O.TRUNC)) {
      throw new NineError("EISDIR", "A directory can only be opened to read");
    }
    const opened = openFid(session, fid, flags & OPEN_FLAGS, false, request);
    return session.during(fid, request, then(opened, (opened) => request.reply("Rlopen", opened)));
  },

  Tlcreate(session, { fid: number, name, flags, mode, gid }, request) {
    const fid = session.fid(number, request).asClosedFile();
    const { server } = session;
    request.names = [name];
    checkNewName(name);
    if (!server.create) throw new NineError("EROFS", "The file server cannot make files");
    if (!isDirectory(server.qid(fid.node))) {
      throw new NineError("ENOTDIR", "Tlcreate in a file that is not a directory");
    }
    const kept = flags & OPEN_FLAGS;
    const what = creation(session, fid, S.IFREG | (mode & PERMISSIONS), gid);
    if (session.listener.takesFlags) what.flags = flagsOf(mode);
    if (!(flags & O.EXCL)) what.mayExist = true;
    const became = (opened: Opened) =>
      then(becomeFile(session, number, fid, opened, false, request), () => {
        request.reply("Rlcreate", { qid: server.qid(opened.node), iounit: session.msize - IOHDRSZ });
      });
    const made = (file: { node: unknown; handle: unknown }) =>
      then(openedAsMade(session, file, kept, request), became);
    // open(2): without O_EXCL, a file that somebody else made a moment ago is opened instead.
    const instead = (thrown: unknown): MaybePromise<void> => {
      if (flags & O.EXCL || !isExists(thrown)) throw thrown;
      return then(server.walk(fid.node, name, request), (node) => {
        if (isDirectory(server.qid(node))) {
          throw new NineError("EISDIR", `${JSON.stringify(name)} is a directory`);
        }
        return then(openNode(session.engine, node, kept, request), became);
      });
    };
    const create = () => server.create!(fid.node, name, what, kept & ~O.TRUNC, request);
    return session.during(fid, request, attempt(create, made, instead));
  },

  Tmkdir(session, { dfid, name, mode, gid }, request) {
    const more = session.listener.takesFlags ? { flags: flagsOf(mode) } : {};
    return make(session, dfid, name, S.IFDIR | (mode & PERMISSIONS), gid, more, "Rmkdir", request);
  },

  Tsymlink(session, { fid, name, symtgt, gid }, request) {
    return make(session, fid, name, S.IFLNK | 0o777, gid, { target: symtgt }, "Rsymlink", request);
  },

  Tmknod(session, { dfid, name, mode, major, minor, gid }, request) {
    const type = mode & S.IFMT || S.IFREG;
    if (!NODE_TYPES.includes(type)) {
      throw new NineError("EINVAL", `Tmknod with mode 0${mode.toString(8)}`);
    }
    // vfs_create() of Linux makes regular files so, which file servers make open.
    if (type === S.IFREG) return makeRegular(session, dfid, name, mode, gid, request);
    const what = type === S.IFCHR || type === S.IFBLK ? { rdev: makedev(major, minor) } : {};
    return make(session, dfid, name, type | (mode & PERMISSIONS), gid, what, "Rmknod", request);
  },

  Tlink(session, { dfid, fid: number, name }, request) {
    const dir = session.fid(dfid, request).asFile();
    const fid = session.fid(number, request).asFile();
    request.names = [name];
    checkNewName(name);
    const linked = then(link(session, fid, dir, name, request), () => request.reply("Rlink", {}));
    return session.during(dir, request, linked);
  },

  Treadlink(session, { fid: number }, request) {
    const fid = session.fid(number, request).asFile();
    if (!session.server.readlink) throw new NineError("EINVAL", "The file server has no symbolic links");
    const read = session.server.readlink(fid.node, request);
    return session.during(fid, request, then(read, (target) => request.reply("Rreadlink", { target })));
  },

  Trename(session, { fid: number, dfid, name }, request) {
    const fid = session.fid(number, request).asFile();
    const dir = session.fid(dfid, request).asFile();
    const renamed = rename(session, fid.node, fid.root, dir, name, request);
    const replied = then(renamed, () => request.reply("Rrename", {}));
    return session.during(dir, request, session.during(fid, request, replied));
  },

  Trenameat(session, { olddirfid, oldname, newdirfid, newname }, request) {
    const from = session.fid(olddirfid, request).asFile();
    const to = session.fid(newdirfid, request).asFile();
    request.names = [oldname];
    checkNewName(oldname);
    checkDirectory(session, from, oldname);
    const renamed = then(
      session.server.walk(from.node, oldname, request),
      (node) => rename(session, node, from.root, to, newname, request),
    );
    const replied = then(renamed, () => request.reply("Rrenameat", {}));
    return session.during(to, request, session.during(from, request, replied));
  },

  Tunlinkat(session, { dirfd, name, flags }, request) {
    const dir = session.fid(dirfd, request).asFile();
    const { server } = session;
    request.names = [name];
    checkNewName(name);
    if (!server.remove) throw new NineError("EROFS", "The file server cannot remove files");
    checkDirectory(session, dir, name);
    const removed = then(server.walk(dir.node, name, request), (node) => {
      const isDir = isDirectory(server.qid(node));
      if (flags & AT_REMOVEDIR && !isDir) {
        throw new NineError("ENOTDIR", "AT_REMOVEDIR for a file that is not a directory");
      }
      if (!(flags & AT_REMOVEDIR) && isDir) {
        throw new NineError("EISDIR", "A directory goes by AT_REMOVEDIR only");
      }
      return then(server.remove!(node, request), () => request.reply("Runlinkat", {}));
    });
    return session.during(dir, request, removed);
  },

  Treaddir(session, { fid: number, offset, count }, request) {
    const fid = session.fid(number, request).asFile();
    const { handle } = fid.opened("read");
    if (!isDirectory(session.server.qid(fid.node))) throw new NineError("ENOTDIR", "Treaddir of a file");
    if (!session.server.list) throw new NineError("EOPNOTSUPP", "The file server cannot list directories");
    const room = Math.min(count, session.msize - IOHDRSZ, LISTED_BYTES_MAX);
    const max = Math.ceil(room / ENTRY_BYTES);
    // Linux lists `.` and `..` only if the server sends them.
    const { dots, next } = dotsAfter(offset, fid, session.server);
    // To the server, the read behind the dots of an empty directory would look like a rewind.
    const hasEnded = fid.foundOnlyDots && offset !== 0 && next === 0;
    fid.foundOnlyDots = false;
    const later = hasEnded ? [] : session.server.list(fid.node, handle, next, max, false, request);
    return session.during(
      fid,
      request,
      then(later, (entries) => {
        fid.foundOnlyDots = dots.length > 0 && entries.length === 0;
        replyEntries(session, dots.length > 0 ? [...dots, ...entries] : entries, room, request);
      }),
    );
  },

  Tfsync(session, { fid: number, datasync }, request) {
    const fid = session.fid(number, request).asFile();
    const later = session.server.fsync?.(fid.node, fid.handle, datasync !== 0, request);
    return session.during(fid, request, then(later, () => request.reply("Rfsync", {})));
  },

  Txattrwalk(session, { fid: number, newfid, name }, request) {
    const fid = session.fid(number, request).asFile();
    const { server } = session;
    checkXattrName(name);
    if (newfid !== number) session.checkFree(newfid);
    else if (fid.isOpen) {
      throw new NineError("EBADF", "An open fid cannot become an attribute: give another newfid");
    }
    if (name === DISCARD_XATTR) {
      fid.isDiscarded = true;
      throw new NineError("ENODATA", "The draft will be discarded");
    }
    if (name === NO_REPLACE_XATTR && newfid !== number) {
      session.bind(newfid, fid.node, fid.root, fid.user, request).replacesNothing = true;
      return request.reply("Rxattrwalk", { size: 1 });
    }
    if (name === BULK_XATTR && session.engine.openBulk && newfid !== number) {
      return session.during(fid, request, openBulk(session, fid, newfid, request));
    }
    const list = () => {
      if (!server.listxattr) return new Uint8Array();
      return then(
        server.listxattr(fid.node, request),
        (names) => utf8.encode(names.map((one) => `${one}\0`).join("")),
      );
    };
    const value = () => {
      if (!server.getxattr) {
        throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
      }
      return server.getxattr(fid.node, name, request);
    };
    return session.during(
      fid,
      request,
      then(name === "" ? list() : value(), (value) => {
        if (newfid === number) session.checkIdle(number, fid, request);
        session.holdAttribute(value.byteLength);
        const bound = newfid === number ? fid : session.bind(newfid, fid.node, fid.root, fid.user, request);
        bound.use = { kind: "xattr-read", value };
        request.reply("Rxattrwalk", { size: value.byteLength });
      }),
    );
  },

  Txattrcreate(session, { fid: number, name, attrSize, flags }, request) {
    const fid = session.fid(number, request).asClosedFile();
    if (!session.server.setxattr) {
      throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
    }
    if (name === "") throw new NineError("EINVAL", "An extended attribute without a name");
    checkXattrName(name);
    if (attrSize > XATTR_BYTES_MAX) {
      throw new NineError(
        "E2BIG",
        `An extended attribute of ${attrSize} bytes; the limit is ${XATTR_BYTES_MAX}`,
      );
    }
    if (flags > 3) {
      throw new NineError("EINVAL", `Flags ${flags}: known are 1 (XATTR_CREATE) and 2 (XATTR_REPLACE)`);
    }
    session.holdAttribute(attrSize);
    fid.use = { kind: "xattr-write", name, value: new Uint8Array(attrSize), written: 0, flags };
    request.reply("Rxattrcreate", {});
  },
};

const utf8 = new TextEncoder();

async function openBulk(session: Session, fid: Fid, newfid: number, request: Request): Promise<void> {
  checkDirectory(session, fid, BULK_XATTR);
  const stream = await session.engine.openBulk!(fid.node as object, request);
  try {
    session.bind(newfid, fid.node, fid.root, fid.user, request).use = { kind: "bulk", stream };
  } catch (thrown) {
    await stream.close();
    throw thrown;
  }
  request.reply("Rxattrwalk", { size: 0 });
}

function creation(session: Session, fid: Fid, mode: number, gid: number): Creation {
  const what: Creation = { mode, uid: fid.user.name };
  if (gid !== NONUNAME) what.gid = session.engine.principals.group(gid);
  return what;
}

function make(
  session: Session,
  dfid: number,
  name: string,
  mode: number,
  gid: number,
  more: Partial<Creation>,
  reply: "Rmkdir" | "Rsymlink" | "Rmknod",
  request: Request,
): MaybePromise<void> {
  const { server } = session;
  const dir = directoryFor(session, dfid, name, request);
  if (!server.make) throw new NineError("EROFS", "The file server cannot make files");
  const later = server.make(dir.node, name, { ...creation(session, dir, mode, gid), ...more }, request);
  return session.during(dir, request, then(later, (node) => request.reply(reply, { qid: server.qid(node) })));
}

function makeRegular(
  session: Session,
  dfid: number,
  name: string,
  mode: number,
  gid: number,
  request: Request,
): MaybePromise<void> {
  const { server } = session;
  const dir = directoryFor(session, dfid, name, request);
  if (!server.create) throw new NineError("EROFS", "The file server cannot make files");
  const what = creation(session, dir, S.IFREG | (mode & PERMISSIONS), gid);
  const made = then(
    server.create(dir.node, name, what, O.RDONLY, request),
    ({ node, handle }) => then(server.close?.(node, handle, request), () => node),
  );
  return session.during(
    dir,
    request,
    then(made, (node) => request.reply("Rmknod", { qid: server.qid(node) })),
  );
}

/** The directory that is about to get a new name. */
function directoryFor(session: Session, dfid: number, name: string, request: Request): Fid {
  const dir = session.fid(dfid, request).asFile();
  request.names = [name];
  checkNewName(name);
  checkDirectory(session, dir, name);
  return dir;
}

function checkDirectory(session: Session, dir: Fid, name: string): void {
  if (isDirectory(session.server.qid(dir.node))) return;
  throw new NineError("ENOTDIR", `${JSON.stringify(name)} was looked for in a file that is not a directory`);
}

function rename(
  session: Session,
  node: unknown,
  root: unknown,
  dir: Fid,
  name: string,
  request: Request,
): MaybePromise<void> {
  checkNewName(name);
  if (node === root) throw new NineError("EBUSY", "The root of the tree cannot be renamed");
  if (!isDirectory(session.server.qid(dir.node))) throw new NineError("ENOTDIR", "A rename into a file");
  if (!session.server.rename) throw new NineError("EROFS", "The file server cannot rename files");
  return session.server.rename(node, dir.node, name, dir.replacesNothing, request);
}

/** Rule R38: without the _SET bit, a time is the server's now. */
function changeOf(session: Session, message: Message<"Tsetattr">): Change {
  const { valid } = message;
  const { principals } = session.engine;
  const change: Change = {};
  if (valid & Set.MODE) change.mode = message.mode & PERMISSIONS;
  if (valid & SET_FLAGS && session.listener.takesFlags) change.flags = flagsOf(message.mode);
  if (valid & Set.UID) change.uid = principals.user(message.uid);
  if (valid & Set.GID) change.gid = principals.group(message.gid);
  if (valid & Set.SIZE) {
    if (message.size > Number.MAX_SAFE_INTEGER) {
      throw new NineError("EFBIG", `A size of ${message.size}; allowed: sizes below 2^53`);
    }
    change.size = message.size;
  }
  if (valid & Set.ATIME) {
    change.atime = valid & Set.ATIME_SET ? timestamp(message.atimeSec, message.atimeNsec) : "now";
  }
  if (valid & Set.MTIME) {
    change.mtime = valid & Set.MTIME_SET ? timestamp(message.mtimeSec, message.mtimeNsec) : "now";
  }
  return change;
}

function timestamp(sec: number, nsec: number) {
  if (nsec > 999_999_999) {
    throw new NineError("EINVAL", `${nsec} nanoseconds: there are less than 1,000,000,000`);
  }
  return { sec, nsec };
}

/** Whole entries, as many as fit: qid[13] offset[8] type[1] name[s]. */
function replyEntries(session: Session, entries: Entry[], room: number, request: Request): void {
  if (request.dropped) return;
  const out = session.outlet.out;
  const start = out.begin(MESSAGES.Rreaddir.type, request.tag);
  out.u32(0);
  const first = out.length;
  for (const entry of entries) {
    const before = out.length;
    out.ensure(ENTRY_HEADER_BYTES);
    out.qid(entry.qid);
    out.exact64(entry.cookie);
    // DT_* of readdir(3) are the type bits, shifted.
    out.u8((entry.mode & S.IFMT) >>> 12);
    out.string(entry.name);
    if (out.length - first > room) {
      out.cancel(before);
      break;
    }
  }
  if (out.length === first && entries.length > 0) {
    out.cancel(start);
    throw new NineError("EINVAL", `A Treaddir of ${room} bytes: the next entry does not fit into it`);
  }
  out.patch32(start + 7, out.length - first);
  out.end(start);
  request.dropped = true;
}

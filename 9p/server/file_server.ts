/**
 * `FileServer`, the interface of everything that provides files, and the types of its requests.
 *
 * A volume, a folder of the machine and the namespace that combines them all implement it. The `Engine` turns
 * 9P messages into calls of it, so a server never deals with fids or dialects. Numbers such as R39 name the
 * protocol rules that tests/conformance checks.
 */
import type { OutsideLocks } from "./locks/lock_table.ts";
import type { Principal } from "../principal.ts";
import { type Qid, Qt, type U64 } from "../qid.ts";
import type { Lent } from "./lent.ts";

/** A result that is returned directly if it is ready, and as a promise otherwise. */
export type MaybePromise<T> = T | Promise<T>;

export type { Principal };

/** A subtree that another node may read, and its further rights there. */
export interface Export {
  /** An absolute path. Only the root's ends in a slash. */
  readonly path: string;
  /** Whether the other node may create, change and remove files. */
  readonly write: boolean;
  /** Whether the other node may run translators on the files. */
  readonly compute: boolean;
  /**
   * Set if the export comes from `allow` in lux9.yaml. Only such an export opens a resource of the machine,
   * such as `/net`, and it opens nothing else.
   */
  readonly isGrant?: boolean;
}

/** A part of the tree that a session may read and, with `write`, change. */
export type Scope = Pick<Export, "path" | "write"> & {
  /** It leaves out the names below `path` that begin with a dot. */
  readonly skipsHidden?: boolean;
  /** Anybody with a share link uses it, so it leaves out the files below `path` that a rule keeps from anonymous clients. */
  readonly isPublic?: boolean;
};

/** The user on whose behalf a request runs. */
export interface User {
  readonly name: Principal;
  readonly groups: ReadonlySet<Principal>;
  /**
   * How far the user is trusted. `owner` may do all that the node's process may. `claimed` is subject to
   * permission bits and groups. `none` has only the permissions that the bits give to others.
   */
  readonly standing: "owner" | "claimed" | "none";
  /**
   * Set if the user is another node: the exports that it may use, whatever the permission bits say. They can
   * change during a session, so do not cache them.
   */
  readonly exports?: readonly Export[];
  /** Confines the session, also one of the owner. A scope never adds to what the user may do. */
  readonly scopes?: readonly Scope[];
  /** The session belongs to a token or an agent, which acts for the user. */
  readonly isDelegated?: boolean;
  /** The session serves WebDAV requests, which were checked against WebDAV's locks already. */
  readonly isOfWebdav?: boolean;
}

/**
 * The context of one request: who makes it, and whether the answer is still wanted. It is valid only until
 * the request ends.
 */
export interface RequestContext {
  readonly user: User;
  /** Aborted when the client cancels the request (Tflush) or disconnects. */
  readonly signal: AbortSignal;
  /** The same object for all requests of one connection. */
  readonly session?: object;
  /** Distinguishes the request from the others of its session that are in progress. */
  readonly tag?: number;
  /** The session has ended. In `close`: the client did not close the file itself, or gave up writing it. */
  readonly dropped?: boolean;
  /** In `getattr`: the client relies on the size, so wait for it if it is not known yet. */
  readonly needsLength?: boolean;
  /**
   * In `open`: fail with ESTALE if another file has replaced this one, because the client has cached the old
   * file's length.
   */
  readonly needsSameFile?: boolean;
  /** In `getattr` of an open file: a write depends on the length, so a cache that may be a moment behind must not answer. */
  readonly needsCurrentLength?: boolean;
  /** In `getattr`: the caller wants to know whether the file can be reached now, so a cache must not answer. */
  readonly needsCurrentAttributes?: boolean;
  /**
   * In `write`: the offset is the file's end, as `getattr` has just given it. A server whose files can grow without its
   * knowledge writes as with O_APPEND.
   */
  readonly appends?: boolean;
  /** In `open`: no program has asked for the file yet, so reading it must leave its access time alone, or else the open must fail. */
  readonly isUnasked?: boolean;
}

/** The result of stat(2). Always a fresh object, which the caller may modify. */
export interface Attr {
  qid: Qid;
  /** `S` type bits and permission bits (07777). */
  mode: number;
  uid: Principal;
  gid: Principal;
  /** The last writer, if the server knows it. */
  muid?: Principal;
  nlink: number;
  rdev: number;
  size: number;
  blksize: number;
  /** Units of 512 bytes. */
  blocks: number;
  atimeSec: number;
  atimeNsec: number;
  mtimeSec: number;
  mtimeNsec: number;
  ctimeSec: number;
  ctimeNsec: number;
  /** The creation time. Both fields are 0 if the server does not know it. */
  btimeSec: number;
  btimeNsec: number;
}

/** A time, in seconds and nanoseconds since 1970. */
export interface Timestamp {
  sec: number;
  nsec: number;
}

/** An atomic change of a file's attributes. Absent fields stay as they are. */
export interface Change {
  /** Permission bits, 07777. */
  mode?: number;
  /** Qt.APPEND, Qt.EXCL and Qt.TMP: all three are set as given. */
  flags?: number;
  uid?: Principal;
  gid?: Principal;
  size?: number;
  atime?: Timestamp | "now";
  mtime?: Timestamp | "now";
}

/** One name in a directory. */
export interface Entry {
  name: string;
  qid: Qid;
  /**
   * The position from which `list` continues after this entry. It is never 0, and stays valid while the
   * directory changes (rule R29).
   */
  cookie: U64;
  /** `S` type bits; permission bits are optional here. */
  mode: number;
  /** Filled when the caller asked for attributes and they cost less than a walk. */
  attr?: Attr;
}

/** The attributes of a new file. */
export interface Creation {
  /** `S` type bits and permission bits, already masked as the dialect wants. */
  mode: number;
  uid: Principal;
  /** The default is the user's own group. The group of a setgid directory overrides it. */
  gid?: Principal;
  /** Qt.APPEND, Qt.EXCL, Qt.TMP. */
  flags?: number;
  /** Device number for S.IFCHR and S.IFBLK (Linux makedev). */
  rdev?: number;
  /** Target of S.IFLNK. */
  target?: string;
  /**
   * Set if the client did not ask for O_EXCL. The server then need not make sure that no other node of the
   * mesh creates the same name.
   */
  mayExist?: boolean;
  /**
   * The contents and times that the client is about to give a regular file. A server may store them with the
   * creation, and must then call `stored`. A wrapper that transforms written bytes must not pass this on.
   */
  whole?: {
    readonly bytes: Uint8Array;
    readonly atime?: Timestamp;
    readonly mtime?: Timestamp;
    stored(): void;
  };
}

/** The result of statfs(2). */
export interface StatFs {
  type: number;
  bsize: number;
  blocks: number;
  bfree: number;
  bavail: number;
  files: number;
  ffree: number;
  fsid: U64;
  namelen: number;
}

/** A POSIX byte-range lock, fcntl(2). */
export interface LockRequest {
  readonly type: "read" | "write" | "unlock";
  readonly start: number;
  /** 0 locks up to the end of the file, however far it grows. */
  readonly length: number;
  /** With `clientId`, the lock's owner. Locks of one owner never conflict. */
  readonly procId: number;
  readonly clientId: string;
  /** Whether the server may delay its answer until the lock is free. */
  readonly waits?: boolean;
}

/**
 * The locks of an open file that is stored elsewhere, where other clients lock it too. Closing the file's
 * handle releases them.
 */
export interface FileLocks {
  /** Takes or releases a lock. Returns false if another owner holds a conflicting one. */
  lock(lock: LockRequest, call: RequestContext): Promise<boolean>;
  /** Returns a lock that conflicts with this one, if any does. The type `unlock` asks about any lock. */
  getlock(lock: LockRequest, call: RequestContext): Promise<LockRequest | undefined>;
  /** If set, an engine decides between its clients itself, and takes their locks through this object too. */
  readonly outside?: OutsideLocks;
}

/**
 * A tree of files, as an object of functions. Implement those that your files need: a request for a missing
 * one is answered with an error. Report failures by throwing `NineError`, whose errno the client gets.
 *
 * **Nodes.** `N` is the server's own type for one name of one file, like a dentry in Linux. A client's
 * reference to a file, its fid, points to a node. While a node is held, every walk to its name must return
 * the same object. The node follows its file through renames, and keeps working for its holders after the
 * file is removed (rules R39, R45).
 *
 * **Handles.** `H` is the state of one open file, as returned by `open` or `create`. A `handle` is undefined
 * if the fid is not open.
 *
 * **Checks.** The engine validates names, and a node's namespace checks permission bits and policies before
 * it calls a mounted server. The server need not repeat either.
 *
 * **Waiting.** Return a value if you have it, and a promise only if you must wait, since promises slow every
 * request down. `call.signal` is aborted when the client cancels the request or disconnects. A waiting
 * function must then end soon: it throws the signal's reason if it has had no effect, and otherwise answers
 * as usual.
 *
 * @example A directory with one read-only file. docs/examples/clock.ts also lists and writes.
 * ```ts
 * import { type FileServer, NineError, plainAttr, Qt, S } from "lux9";
 *
 * const root = { name: "/", mode: S.IFDIR | 0o555, qid: { type: Qt.DIR, version: 1, path: 1 } };
 * const hello = { name: "hello", mode: S.IFREG | 0o444, qid: { type: Qt.FILE, version: 0, path: 2 } };
 * const text = new TextEncoder().encode("Hello\n");
 *
 * export const server: FileServer<typeof root | typeof hello> = {
 *   attach: () => root,
 *   qid: (node) => node.qid,
 *   name: (node) => node.name,
 *   parent: () => root,
 *   walk(_dir, name) {
 *     if (name !== hello.name) throw new NineError("ENOENT", `No ${name} here: there is only hello`);
 *     return hello;
 *   },
 *   getattr: (node) => plainAttr(node.qid, node.mode, "none", "none"),
 *   read(_node, _handle, offset, into) {
 *     const part = text.subarray(offset, offset + into.length);
 *     into.set(part);
 *     return part.length;
 *   },
 * };
 * ```
 */
export interface FileServer<N = unknown, H = unknown> {
  /** Returns the root of the tree named `aname`, or throws ENOENT. `""` and `"/"` name the default tree. */
  attach(aname: string, call: RequestContext): MaybePromise<N>;

  /**
   * Whether each `qid.path` is unique among all servers, so that the namespace can recognise a file that two
   * servers show. By default the numbers are unique only within this server.
   */
  readonly hasGlobalQids?: boolean;

  /** Returns the file's identity from memory, without I/O. Its version may date from the last stat. */
  qid(node: N): Qid;
  /** Returns the node's last known name from memory. A root's name is `/`. */
  name(node: N): string;
  /** Returns the node's directory from memory. The root is its own parent. */
  parent(node: N): N;

  /** Returns the directory that really receives new files of `dir`, such as one member of a union. */
  holderOfNew?(dir: N): N;

  /** Looks up a name in a directory, or throws ENOENT. The name is never `.` or `..`. */
  walk(dir: N, name: string, call: RequestContext): MaybePromise<N>;

  /** Counts a new long-lived reference to the node, such as a fid. */
  hold?(node: N): void;
  /** Undoes one `hold`. After the last one, the server is free to forget the node. */
  drop?(node: N): void;

  /** Returns the file's attributes, like stat(2). */
  getattr(node: N, handle: H | undefined, call: RequestContext): MaybePromise<Attr>;
  /** Changes attributes. Only regular files get a `size`, and an empty change does nothing. */
  setattr?(node: N, change: Change, handle: H | undefined, call: RequestContext): MaybePromise<void>;

  /**
   * Opens a file or directory. Of the `O` flags, ACCMODE, TRUNC, APPEND, NONBLOCK, SYNC and DSYNC matter
   * here, and the server itself must truncate and append. Without this function, every open succeeds with an
   * undefined handle.
   */
  open?(node: N, flags: number, call: RequestContext): MaybePromise<H>;
  /** Creates a regular file and opens it. Throws EEXIST if the name is taken. */
  create?(
    dir: N,
    name: string,
    creation: Creation,
    flags: number,
    call: RequestContext,
  ): MaybePromise<Created<N, H>>;
  /** Creates a directory, symlink, device, fifo or socket. Throws EEXIST if the name is taken. */
  make?(dir: N, name: string, creation: Creation, call: RequestContext): MaybePromise<N>;
  /** Closes a handle. An error is reported to the client, but the handle still counts as closed. */
  close?(node: N, handle: H, call: RequestContext): MaybePromise<void>;

  /**
   * Reads up to `into.length` bytes, and at least one unless the file ends at `offset`.
   *
   * - To answer at once, fill `into` from its start and return the number of bytes.
   * - To answer later, return a promise of an array of your own. Note `into.length` before you wait: `into`
   *   is part of the connection's buffer, and is valid only until this function returns.
   */
  read?(
    node: N,
    handle: H,
    offset: number,
    into: Uint8Array,
    call: RequestContext,
  ): number | Promise<Uint8Array>;
  /**
   * Returns the memory that holds the bytes `read` would return, for sending without a copy; undefined to
   * fall back to `read`. The bytes must stay in place until this turn of the event loop ends. Only the kernel
   * reads them.
   */
  lend?(node: N, handle: H, offset: number, length: number, call: RequestContext): Lent | undefined;
  /**
   * Writes `data`, and returns the number of bytes written. Copy `data` before you wait: it is valid only
   * until this function returns.
   */
  write?(node: N, handle: H, offset: number, data: Uint8Array, call: RequestContext): MaybePromise<number>;
  /**
   * Returns about `max` entries after `cookie`, without `.` and `..`. The cookie 0 starts a listing, and an
   * empty result ends it. `withAttr` asks the server to fill `attr` if that is cheap.
   */
  list?(
    dir: N,
    handle: H,
    cookie: U64,
    max: number,
    withAttr: boolean,
    call: RequestContext,
  ): MaybePromise<Entry[]>;
  /**
   * Returns only when the file's writes are durable (rule R43). For a directory that is not open, it covers
   * all writes below it. Leave it out if the server has nothing to make durable.
   */
  fsync?(node: N, handle: H | undefined, dataOnly: boolean, call: RequestContext): MaybePromise<void>;

  /**
   * Returns the locks of an open file, if the server manages them. Otherwise the engine does, by the file's
   * qid. It is called before each request for a lock. `isLocked` may be called at any time, and tells whether
   * the engine then has a lock on the file.
   */
  locks?(node: N, handle: H, isLocked?: () => boolean): FileLocks | undefined;

  /** Removes one name of a file, or a directory. Throws ENOTEMPTY if the directory has entries. */
  remove?(node: N, call: RequestContext): MaybePromise<void>;
  /** Throws if `remove` would be denied. Only wrappers that check permissions need it. */
  removable?(node: N, call: RequestContext): MaybePromise<void>;
  /**
   * Moves a node within this server. Like rename(2), it replaces an existing target, or throws EEXIST with
   * `noReplace`. Moving a directory below itself is EINVAL.
   */
  rename?(node: N, dir: N, name: string, noReplace: boolean, call: RequestContext): MaybePromise<void>;
  /** Creates a hard link. Throws EEXIST if the name is taken. */
  link?(node: N, dir: N, name: string, call: RequestContext): MaybePromise<void>;
  /** Returns the target of a symbolic link. */
  readlink?(node: N, call: RequestContext): MaybePromise<string>;
  /** Returns the size and free space of the file system that holds the node. */
  statfs?(node: N, call: RequestContext): MaybePromise<StatFs>;

  /**
   * Returns an extended attribute, or throws ENODATA. If other servers show the same files, answer
   * `IDENTITY_XATTR` for each (see `formatIdentity`). Otherwise the namespace answers it.
   */
  getxattr?(node: N, name: string, call: RequestContext): MaybePromise<Uint8Array>;
  /** Returns the names of the file's extended attributes. */
  listxattr?(node: N, call: RequestContext): MaybePromise<string[]>;
  /**
   * Sets an extended attribute, or removes it if `value` is null. The server may keep `value`. With the flag
   * 1 (XATTR_CREATE) an existing attribute is EEXIST, and with 2 (XATTR_REPLACE) a missing one is ENODATA.
   */
  setxattr?(
    node: N,
    name: string,
    value: Uint8Array | null,
    flags: number,
    call: RequestContext,
  ): MaybePromise<void>;
}

/** The result of `create`: the new file, already open. */
export interface Created<N, H> {
  node: N;
  handle: H;
}

/**
 * Like `Promise.then`, but calls `next` at once if the value is ready, so that a synchronous server stays
 * synchronous. For example, `then(server.getattr(node, handle, call), (attr) => attr.size)`.
 */
export function then<T, R>(value: MaybePromise<T>, next: (value: T) => MaybePromise<R>): MaybePromise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** The default group of a user's new files: the user's first group, or else the user's name. */
export function primaryGroup(user: User): Principal {
  for (const group of user.groups) return group;
  return user.name;
}

/** When this process began, in seconds since 1970: the default time of synthetic files. */
const STARTED_SEC = Math.floor(performance.timeOrigin / 1000);

/**
 * The attributes of a synthetic file: length 0, and one value for all times (seconds since 1970; default: the
 * start of the process).
 */
export function plainAttr(
  qid: Qid,
  mode: number,
  uid: Principal,
  gid: Principal,
  timeSec: number = STARTED_SEC,
): Attr {
  return {
    qid,
    mode,
    uid,
    gid,
    nlink: qid.type & Qt.DIR ? 2 : 1,
    rdev: 0,
    size: 0,
    blksize: 4096,
    blocks: 0,
    atimeSec: timeSec,
    atimeNsec: 0,
    mtimeSec: timeSec,
    mtimeNsec: 0,
    ctimeSec: timeSec,
    ctimeNsec: 0,
    btimeSec: timeSec,
    btimeNsec: 0,
  };
}

/**
 * The result of `statfs` for a tree without space of its own. Its type is the magic number of v9fs, which
 * programs on the client expect.
 */
export function plainStatfs(): StatFs {
  return {
    type: 0x01021997,
    bsize: 4096,
    blocks: 0,
    bfree: 0,
    bavail: 0,
    files: 0,
    ffree: 0,
    fsid: 0,
    namelen: 255,
  };
}

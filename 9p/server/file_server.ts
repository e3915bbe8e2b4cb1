/**
 * The one abstraction that carries everything: a file server, an object of functions over its own nodes.
 *
 * Write the functions your files need and leave out the rest: a request for a missing one is answered with an error.
 * Each function names the checks that the engine or the namespace has made before; "allowed" means that Unix
 * permission bits and policies have been asked. Throw `NineError`; anything else becomes EIO.
 *
 * Every function answers either at once, by a value, or later, by a Promise. Do what takes no time at once: a Promise
 * costs a turn of the event loop. A slow call must end soon after `call.signal` is aborted (the client sent Tflush or
 * has gone); it then throws the signal's reason if it has had no effect, and otherwise answers as usual.
 *
 * A node is what a fid binds to: one name of one file in one place. It must be the same object whenever the same place
 * is walked to while somebody holds it, it follows its file through renames, and after its removal it goes on serving
 * those who hold it (rules R39, R45).
 */
import type { Principal } from "../principal.ts";
import { type Qid, Qt, type U64 } from "../qid.ts";
import type { Lent } from "./lent.ts";

export type MaybePromise<T> = T | Promise<T>;

export type { Principal };

/** A subtree that another node may read, and its further rights there. */
export interface Export {
  /** An absolute path without a slash at its end, but for the root's. */
  readonly path: string;
  /** To make, change and remove files. */
  readonly write: boolean;
  /** To have translators run on what is there. */
  readonly compute: boolean;
  /** It comes from `allow` in lux9.yaml, and holds only for a part of the machine, such as `/net`. No other export does. */
  readonly isGrant?: boolean;
}

/** A part of the tree that a session may read and, with `write`, change. */
export type Scope = Pick<Export, "path" | "write">;

export interface User {
  readonly name: Principal;
  readonly groups: ReadonlySet<Principal>;
  /**
   * `owner` may do what the node's own process may; `claimed` is held to permission bits and groups; `none` has the
   * permissions that bits give to others.
   */
  readonly standing: "owner" | "claimed" | "none";
  /** For another node: the exports that it may use, whatever the permission bits say. They change, so read them each time. */
  readonly exports?: readonly Export[];
  /** Confines the session, also one of the owner. A scope never adds to what the user may do. */
  readonly scopes?: readonly Scope[];
  /** The session belongs to a token or an agent, which acts for the user. */
  readonly isDelegated?: boolean;
  /** The node's own observer, which reads everybody's errors despite its scopes. No client can claim this. */
  readonly isObserver?: boolean;
}

/** Who asks, and whether the answer is still wanted. It dies with the request. */
export interface RequestContext {
  readonly user: User;
  readonly signal: AbortSignal;
  /** The same object for all requests of one connection. */
  readonly session?: object;
  /** Tells it from the other requests of its session that are under way. */
  readonly tag?: number;
  /** The session has ended. In `close`: the client did not close the file itself, or gave up writing it. */
  readonly dropped?: boolean;
  /** In `getattr`: the client takes the size for the truth, so a length that is not known yet is worth waiting for. */
  readonly needsLength?: boolean;
  /** An open must fail with ESTALE rather than give a file that has replaced this one: the client has cached its length. */
  readonly needsSameFile?: boolean;
}

/** The result of stat(2). Always a fresh object, which the caller may modify. */
export interface Attr {
  qid: Qid;
  /** `S` type bits and permission bits (07777). */
  mode: number;
  uid: Principal;
  gid: Principal;
  /** Who wrote last, where the server knows it. */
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
  /** Time of birth; both 0 where the server does not know it. */
  btimeSec: number;
  btimeNsec: number;
}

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
  /** Where a listing goes on after this entry; it stays valid while the directory changes (rule R29). Never 0. */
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
  /** A setgid directory's group goes before it. Absent: the user's own. */
  gid?: Principal;
  /** Qt.APPEND, Qt.EXCL, Qt.TMP. */
  flags?: number;
  /** Device number for S.IFCHR and S.IFBLK (Linux makedev). */
  rdev?: number;
  /** Target of S.IFLNK. */
  target?: string;
  /** The client did not ask for O_EXCL: a server need not make sure that no other node takes the name. */
  mayExist?: boolean;
  /**
   * The bytes and times that the creator is going to give a regular file. A server may store them at once, and then calls
   * `stored`. A server that changes written bytes must not pass this on.
   */
  whole?: {
    readonly bytes: Uint8Array;
    readonly atime?: Timestamp;
    readonly mtime?: Timestamp;
    stored(): void;
  };
}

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
  /** 0: to the end, however far it grows. */
  readonly length: number;
  /** Whose lock it is: locks of one process of one client never conflict. */
  readonly procId: number;
  readonly clientId: string;
  /** The answer may come when the lock is free. */
  readonly waits?: boolean;
}

/** The locks of an open file that is kept elsewhere, where others lock it too. They end with its handle. */
export interface FileLocks {
  /** False while another owner's is in the way. */
  lock(lock: LockRequest, call: RequestContext): Promise<boolean>;
  /** The lock that is in the way of this one, if there is one; `unlock` asks about any. */
  getlock(lock: LockRequest, call: RequestContext): Promise<LockRequest | undefined>;
}

/**
 * `N` is the server's node, `H` what it keeps for an open file. Where a function takes a `handle`, it is what `open` or
 * `create` returned, undefined where the fid is not open.
 */
export interface FileServer<N = unknown, H = unknown> {
  /** The root of the tree `aname` (`""` and `"/"` are the default one). Throw ENOENT for one that is not exported. */
  attach(aname: string, call: RequestContext): MaybePromise<N>;

  /**
   * Whether no file of another server has the same qid.path, but where it is the same file: so two servers can show one
   * file, and a tree that has both knows it. Absent: the paths are this server's own numbers.
   */
  readonly hasGlobalQids?: boolean;

  /** At once and from memory: the node's qid. The version may date from the last stat. */
  qid(node: N): Qid;
  /** At once and from memory: the node's last known name; `/` for a root. */
  name(node: N): string;
  /** At once and from memory: the directory that holds the node, the root for the root. */
  parent(node: N): N;

  /** At once: the directory that gets what is made in `dir`, where that is another, as a member of a union. */
  holderOfNew?(dir: N): N;

  /** The child of that name, or ENOENT. `dir` is a directory; `name` is valid and neither `.` nor `..`. Allowed. */
  walk(dir: N, name: string, call: RequestContext): MaybePromise<N>;

  /** One more fid (or other long-lived reference) binds to the node. */
  hold?(node: N): void;
  /** One fewer. After the last one, nothing but the interning of the server itself refers to the node. */
  drop?(node: N): void;

  getattr(node: N, handle: H | undefined, call: RequestContext): MaybePromise<Attr>;
  /** Allowed; `size` only for regular files. An empty change is nothing to do. */
  setattr?(node: N, change: Change, handle: H | undefined, call: RequestContext): MaybePromise<void>;

  /**
   * `flags` are `O` flags, of which ACCMODE, TRUNC, APPEND, NONBLOCK, SYNC and DSYNC matter here. Allowed. Truncation
   * and O_APPEND are the server's to do. Absent: every open succeeds with an undefined handle.
   */
  open?(node: N, flags: number, call: RequestContext): MaybePromise<H>;
  /** Makes a regular file and opens it. EEXIST if the name is there. Allowed; `name` is valid. */
  create?(
    dir: N,
    name: string,
    what: Creation,
    flags: number,
    call: RequestContext,
  ): MaybePromise<Created<N, H>>;
  /** Makes a directory, symlink, device, fifo or socket. EEXIST if the name is there. Allowed; `name` is valid. */
  make?(dir: N, name: string, what: Creation, call: RequestContext): MaybePromise<N>;
  /** The fid of an open file has gone. Errors are reported to the client, yet the handle is closed all the same. */
  close?(node: N, handle: H, call: RequestContext): MaybePromise<void>;

  /**
   * Reads up to `into.length` bytes, at least one unless at the end. At once: fill `into` from its start and return how
   * many. Later: bytes of your own, at most `into.length` (take the length before you wait: `into` is valid only until
   * this function returns).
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
  /** Writes all of `data`, or says how much it took. `data` is a view that dies when this function returns. */
  write?(node: N, handle: H, offset: number, data: Uint8Array, call: RequestContext): MaybePromise<number>;
  /**
   * The entries after `cookie` (0: from the start), without `.` and `..`, about `max` of them; none means the end.
   * `withAttr` asks to fill `attr` where that is cheap.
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
   * Answered when what was written is durable, never before (rule R43); of a directory that is not open: when all that was
   * written below it is. Absent: there is nothing to make durable.
   */
  fsync?(node: N, handle: H | undefined, dataOnly: boolean, call: RequestContext): MaybePromise<void>;

  /**
   * At once: who keeps the locks of an open file. Absent or undefined: the engine does, by the file's qid. It is asked before each
   * request for a lock. `isLocked` says, whenever it is called, whether the engine has any lock on the file.
   */
  locks?(node: N, handle: H, isLocked?: () => boolean): FileLocks | undefined;

  /** Removes the place: a name of a file, or an empty directory (ENOTEMPTY). Allowed. */
  remove?(node: N, call: RequestContext): MaybePromise<void>;
  /** Throws where `remove` would not be allowed. For wrappers that decide; a server of files has no need of it. */
  removable?(node: N, call: RequestContext): MaybePromise<void>;
  /**
   * Moves the place, replacing what is there as rename(2) does; `noReplace` makes that EEXIST. Both are in this server.
   * Allowed; a directory never goes below itself (EINVAL).
   */
  rename?(node: N, dir: N, name: string, noReplace: boolean, call: RequestContext): MaybePromise<void>;
  /** Another name for the file. EEXIST if the name is there. Allowed. */
  link?(node: N, dir: N, name: string, call: RequestContext): MaybePromise<void>;
  readlink?(node: N, call: RequestContext): MaybePromise<string>;
  statfs?(node: N, call: RequestContext): MaybePromise<StatFs>;

  /**
   * ENODATA where there is none of that name. A server that shows files which others show as well answers
   * `IDENTITY_XATTR` for each (`formatIdentity`); for all others the namespace does.
   */
  getxattr?(node: N, name: string, call: RequestContext): MaybePromise<Uint8Array>;
  listxattr?(node: N, call: RequestContext): MaybePromise<string[]>;
  /** `value` is null to remove. `flags`: 1 XATTR_CREATE (EEXIST), 2 XATTR_REPLACE (ENODATA). `value` is yours. */
  setxattr?(
    node: N,
    name: string,
    value: Uint8Array | null,
    flags: number,
    call: RequestContext,
  ): MaybePromise<void>;
}

export interface Created<N, H> {
  node: N;
  handle: H;
}

/** Goes on with a value that is there now or later; now costs no microtask. */
export function then<T, R>(value: MaybePromise<T>, next: (value: T) => MaybePromise<R>): MaybePromise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}

/** The group that a user's new files get where nothing else says so: the first of the user's groups. */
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

/** The figures for df of a tree without space of its own, under the magic number of v9fs, as programs on the other side expect. */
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

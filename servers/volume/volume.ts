import {
  canWrite,
  type Change,
  type Created,
  type Creation,
  DURABLE_XATTR,
  Errno,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  plainStatfs,
  primaryGroup,
  Qt,
  type RequestContext,
  S,
  type Timestamp,
  withoutStack,
} from "../../9p/mod.ts";
import { newNode } from "../../state/store/mod.ts";
import type { Logged } from "../../state/operation/mod.ts";
import { checkRootAname } from "../../lib/aname.ts";
import { withoutSetid } from "../../lib/without_setid.ts";
import { isSystemXattr, permissionsOf } from "../../lib/rights/mod.ts";
import { fetchAround, readAfterFetch, readyToWrite } from "./absent_contents.ts";
import { attrOf, Inode } from "./tree/inode.ts";
import { list } from "./tree/listing.ts";
import { type Dentry, isWithin } from "./tree/dentry.ts";
import type { VolumeStore } from "./store.ts";
import { type VolumeOptions, VolumeTree } from "./tree/tree.ts";
import { dropCapability, getxattr, listxattr, setxattr } from "./xattr.ts";
import { checkGuard } from "./rename_guard.ts";
import { awaitVersion, readThin } from "./thin_contents.ts";

export type { VolumeOptions } from "./tree/tree.ts";

/** The state of one open file. */
export interface Handle {
  readonly append: boolean;
  readonly writes: boolean;
  /** O_SYNC or O_DSYNC: each write is answered once it is durable. */
  readonly syncs: boolean;
  changed: boolean;
  /** The quota of the file's old contents, if it was truncated at open. */
  reserved?: Disposable;
}

const FLAGS = Qt.APPEND | Qt.EXCL | Qt.TMP;
/** PATH_MAX without its terminating zero. */
const TARGET_BYTES_MAX = 4095;
/** Stored times are at most this far from 1970: 70 million years. */
const SEC_MAX = 2 ** 51;
const DEVICES: ReadonlySet<number> = new Set([S.IFCHR, S.IFBLK]);
/** The types that are created without being opened. */
const UNOPENED: ReadonlySet<number> = new Set([S.IFDIR, S.IFLNK, S.IFIFO, S.IFSOCK, ...DEVICES]);

export type VolumeServer = Required<
  Omit<
    FileServer<Dentry, Handle>,
    "removable" | "holderOfNew" | "hasGlobalQids"
  >
>;

/**
 * Serves a volume as a `FileServer`.
 *
 * Every change is validated, appended to the log, and only then made in memory, so a failed append changes
 * nothing. The reply does not wait for the Worker that applies the log to the index, unless that is too far
 * behind. Reads do not update the atime.
 */
export function volume(
  store: VolumeStore,
  options: VolumeOptions = {},
): VolumeServer {
  const tree = new VolumeTree(store, options);

  /** Creates a file of any type. If its contents are already known, the same operation stores them. */
  function make(dir: Dentry, name: string, creation: Creation, call: RequestContext): Dentry {
    tree.checkFree(dir, name);
    tree.open.checkJournal(dir, name);
    const type = creation.mode & S.IFMT;
    const inherits = (dir.inode.mode & S.ISGID) !== 0;
    const setgid = inherits && type === S.IFDIR ? S.ISGID : 0;
    const gid = inherits ? dir.inode.gid : creation.gid ?? primaryGroup(call.user);
    const { uid, flags = 0 } = creation;
    const rdev = DEVICES.has(type) ? creation.rdev ?? 0 : 0;
    const target = type === S.IFLNK ? checkedTarget(creation.target) : "";
    // A symlink has no permissions of its own.
    const mode = type === S.IFLNK ? S.IFLNK | 0o777 : creation.mode | setgid;
    const by = call.user.name;
    const now = tree.now();
    const ino = store.nextIno();
    const eid = store.nextEid();
    const parent = dir.inode.ino;
    const fields = { ino, parent, eid, name, mode, uid, gid, flags, rdev, target };
    const whole = creation.whole?.bytes.length && !store.cache.isFull ? creation.whole : undefined;
    checkTime(dir, whole?.atime);
    checkTime(dir, whole?.mtime);
    const atime = clampTime(whole?.atime) ?? now;
    const mtime = clampTime(whole?.mtime) ?? now;
    const logged = whole
      ? tree.log("file", by, now, { ...fields, atime, mtime, bytes: whole.bytes })
      : tree.log("create", by, now, fields);
    const inode = new Inode(newNode(fields, now, logged.number));
    inode.isCapable = false;
    const dentry = tree.places.add(dir, name, eid, inode);
    tree.entered(dentry, logged, by, now);
    if (whole) {
      inode.atime = atime;
      inode.mtime = mtime;
      inode.muid = by;
      inode.contents!.write(logged, 0, whole.bytes.length);
      inode.contents!.versionAsked();
      tree.pend(logged.number, dentry, { settles: true });
      whole.stored();
    }
    return dentry;
  }

  /** Runs `act`, after waiting for the index if that is too far behind. */
  const whenReady = <T>(act: () => T): MaybePromise<T> => {
    const behind = store.behind();
    return behind === undefined ? act() : behind.then(() => whenReady(act));
  };

  function fsync({ inode }: Dentry): Promise<void> {
    // A file without a name never reaches another replica.
    if (inode.nlink > 0) store.openWrites.synced(inode.ino);
    return store.sync(inode.ino);
  }

  function writeThrough(
    dentry: Dentry,
    handle: Handle,
    offset: number,
    data: Uint8Array,
    call: RequestContext,
  ) {
    const count = write(tree, dentry, handle, offset, data, call);
    return handle.syncs ? fsync(dentry).then(() => count) : count;
  }

  return {
    attach(aname) {
      checkRootAname(aname);
      return tree.root;
    },
    qid: (dentry) => dentry.inode.qid(),
    name: (dentry) => dentry.name,
    parent: (dentry) => dentry.parent,

    hold: (dentry) => tree.places.hold(dentry),
    drop(dentry) {
      tree.places.drop(dentry);
      tree.forgetIfUnused(dentry);
    },

    walk(dir, name) {
      const dentry = tree.child(dir, name);
      if (!dentry) throw withoutStack(Errno.ENOENT, `Walk to ${dir.pathTo(name)}: there is no such name`);
      return dentry;
    },

    getattr: (dentry) =>
      tree.open.beforeReading(dentry)?.then(() => attrOf(dentry.inode)) ?? attrOf(dentry.inode),
    setattr(dentry, change, _handle, call) {
      const { contents, size } = dentry.inode;
      const newSize = change.size !== undefined && change.size > 0 && change.size !== size
        ? change.size
        : undefined;
      // In one turn with the change: after any wait, an eviction may have taken the fetched bytes.
      const act = (): MaybePromise<void> => {
        const waits = store.behind() ??
          (contents && newSize !== undefined && fetchAround(store, contents, [newSize, newSize], call));
        return waits ? waits.then(act) : setattr(tree, dentry, change, call);
      };
      return act();
    },

    open(dentry, flags, call) {
      const { inode } = dentry;
      if (inode.isDirectory && (canWrite(flags) || (flags & O.TRUNC) !== 0)) {
        throw new NineError("EISDIR", `${dentry.path} is a directory: it can only be read`);
      }
      if (inode.type === S.IFLNK) throw new NineError("ELOOP", `${dentry.path} is a symbolic link`);
      if (inode.type !== S.IFREG && !inode.isDirectory) {
        throw new NineError("ENXIO", `The special file ${dentry.path} has no device behind it`);
      }
      const truncates = (flags & O.TRUNC) !== 0 && inode.contents !== undefined;
      const handle = handleOf(flags, truncates);
      if (!truncates && !handle.writes) return handle;
      const wasNamed = inode.nlink > 0;
      return whenReady(() => {
        if (inode.isForgotten) {
          throw new NineError("ENOENT", `${dentry.path} was removed: nothing can be written to it`);
        }
        const { size } = inode;
        tree.open.checkCurrent(dentry, wasNamed);
        if (!dentry.removed) {
          tree.open.checkJournal(dentry.parent, dentry.name);
          tree.open.checkRollback(dentry);
        }
        if (truncates) truncate(tree, dentry, 0, {}, call);
        if (truncates && handle.writes) handle.reserved = options.usage?.reserve(inode, size);
        if (truncates && !handle.writes) tree.settle(dentry, call.user.name);
        tree.open.opened(dentry, handle);
        return handle;
      });
    },
    create: (dir, name, creation, flags, call) =>
      whenReady((): Created<Dentry, Handle> => {
        const node = make(dir, name, creation, call);
        const handle = handleOf(flags, true);
        tree.open.opened(node, handle);
        return { node, handle };
      }),
    make(dir, name, creation, call) {
      const type = creation.mode & S.IFMT;
      if (!UNOPENED.has(type)) {
        throw new NineError(
          "EINVAL",
          `${dir.pathTo(name)} cannot be made with the type 0o${type.toString(8)}`,
        );
      }
      return whenReady(() => make(dir, name, creation, call));
    },
    close(dentry, handle, call) {
      tree.open.closed(dentry, handle);
      handle.reserved?.[Symbol.dispose]();
      if (handle.writes) tree.settle(dentry, call.user.name);
      // Concurrent closes share one sync.
      if (options.durable === "clunk" && handle.changed) return store.sync();
    },

    read(dentry, _handle, offset, into, call) {
      store.onRead?.(dentry.inode, call);
      const paused = tree.open.beforeReading(dentry);
      if (paused === undefined) return read(store, dentry, offset, into, call);
      const buffer = new Uint8Array(into.byteLength);
      return paused.then(() => {
        const result = read(store, dentry, offset, buffer, call);
        return typeof result === "number" ? buffer.subarray(0, result) : result;
      });
    },
    lend(dentry, _handle, offset, length, call) {
      // An eviction may punch a hole under bytes that are still being sent.
      if (tree.open.beforeReading(dentry) || store.cache.isBounded) return undefined;
      store.onRead?.(dentry.inode, call);
      return dentry.inode.contents?.lend(offset, length);
    },
    locks(dentry, handle, isLocked) {
      return isLocked && tree.open.locking(dentry, handle, isLocked);
    },
    write(dentry, handle, offset, data, call) {
      const contents = dentry.inode.contents!;
      const at = handle.append ? contents.size : offset;
      const writer = { call, hasFetched: false };
      const waits = readyToWrite(store, contents, [at, at + data.byteLength], writer);
      if (waits === undefined) return writeThrough(dentry, handle, offset, data, call);
      const buffer = data.slice();
      const again = (): MaybePromise<number> => {
        const at = handle.append ? contents.size : offset;
        const waits = readyToWrite(store, contents, [at, at + buffer.byteLength], writer);
        return waits === undefined ? writeThrough(dentry, handle, offset, buffer, call) : waits.then(again);
      };
      return waits.then(again);
    },
    list: (dir, _handle, cookie, max, withAttr) => list(tree, dir, Number(cookie), max, withAttr),
    fsync,

    remove: (dentry, call) => whenReady(() => remove(tree, dentry, call)),
    rename: (dentry, dir, name, noReplace, call) =>
      whenReady(() => rename(tree, dentry, dir, name, noReplace, call)),
    link: (dentry, dir, name, call) => whenReady(() => link(tree, dentry, dir, name, call)),

    readlink({ inode, path }) {
      if (inode.type !== S.IFLNK) throw new NineError("EINVAL", `${path} is not a symbolic link`);
      return inode.target;
    },

    statfs({ inode }, { user }) {
      const local = store.space();
      // Programs ask before a large copy, and the vault's room is unknown.
      const elsewhere = store.cache.isBounded && local.free > 0 ? 2 ** 50 : 0;
      const bytes = local.bytes + elsewhere;
      const free = local.free + elsewhere;
      const blocks = Math.floor(bytes / 4096);
      const bfree = Math.floor(free / 4096);
      const disk = { ...plainStatfs(), blocks, bfree, bavail: bfree, files: 2 ** 32, ffree: 2 ** 32 };
      return options.usage?.statfs(disk, inode, user) ?? disk;
    },

    getxattr: (dentry, name, call) =>
      name === DURABLE_XATTR && options.durable ? new Uint8Array() : getxattr(tree, dentry, name, call),
    listxattr: ({ inode }, call) => listxattr(tree, inode, call),
    setxattr(dentry, name, value, flags, call) {
      if (value !== null && isSystemXattr(name)) {
        const permissions = permissionsOf(name, value);
        return whenReady(() =>
          setattr(tree, dentry, { mode: dentry.inode.mode & 0o7000 | permissions }, call)
        );
      }
      const behind = store.behind();
      if (behind === undefined) return setxattr(tree, dentry, name, value, flags, call);
      const buffer = value && value.slice();
      return behind.then(() => whenReady(() => setxattr(tree, dentry, name, buffer, flags, call)));
    },
  };
}

function handleOf(flags: number, changed: boolean): Handle {
  const syncs = (flags & (O.SYNC | O.DSYNC)) !== 0;
  return { append: (flags & O.APPEND) !== 0, writes: canWrite(flags), syncs, changed };
}

/** Reads at once if the bytes are stored here, and otherwise waits for a thin folder or a fetch. The array is then new, and the caller owns it. */
function read(
  store: VolumeStore,
  dentry: Dentry,
  offset: number,
  into: Uint8Array,
  call: RequestContext,
): number | Promise<Uint8Array> {
  const contents = dentry.inode.contents!;
  if (store.thin.isOn && contents.isInThinFolder) {
    const buffer = new Uint8Array(into.byteLength);
    return awaitVersion(store, contents).then(async () => {
      const result = await read(store, dentry, offset, buffer, call);
      return typeof result === "number" ? buffer.subarray(0, result) : result;
    });
  }
  if (store.thin.isOn && contents.changes === 0) {
    const reading = readThin(
      store,
      contents.settledContent(store),
      contents.size,
      [offset, into.byteLength],
      call,
    );
    if (reading) return reading;
  }
  try {
    return contents.read(store, offset, into);
  } catch (thrown) {
    return readAfterFetch(
      store,
      {
        offset,
        count: into.byteLength,
        content: () => contents.settledContent(store),
        read: (into) => contents.read(store, offset, into),
      },
      thrown,
      call,
    );
  }
}

const utf8 = new TextEncoder();

/** Validates a target as symlink(2) does. */
function checkedTarget(target = ""): string {
  if (target === "") throw new NineError("ENOENT", "A symbolic link without a target");
  const { byteLength } = utf8.encode(target);
  if (byteLength > TARGET_BYTES_MAX) {
    throw new NineError(
      "ENAMETOOLONG",
      `A symbolic link with a target of ${byteLength} bytes; the limit is ${TARGET_BYTES_MAX}`,
    );
  }
  if (target.includes("\0")) {
    throw new NineError("EINVAL", "A symbolic link with a NUL in its target");
  }
  return target;
}

function remove(tree: VolumeTree, dentry: Dentry, call: RequestContext): void {
  checkNamed(dentry, "removed");
  const { inode, parent, name } = dentry;
  if (inode.isDirectory && inode.size > 0) {
    throw new NineError("ENOTEMPTY", `${dentry.path} has ${inode.size} entries`);
  }
  tree.open.checkJournal(parent, name, true);
  const by = call.user.name;
  const now = tree.now();
  const held = inode.holds > 0;
  const logged = tree.log("unlink", by, now, { ino: inode.ino, parent: parent.inode.ino, name, held });
  recordUnlink(tree, dentry, logged, by, now);
}

function rename(
  tree: VolumeTree,
  dentry: Dentry,
  dir: Dentry,
  name: string,
  noReplace: boolean,
  call: RequestContext,
): void {
  checkNamed(dentry, "renamed");
  if (isWithin(dir, dentry)) throw new NineError("EINVAL", `${dentry.path} cannot move below itself`);
  const replaced = tree.child(dir, name);
  checkGuard(dentry, name, replaced);
  if (replaced && noReplace) throw new NineError("EEXIST", `${dir.pathTo(name)} already exists`);
  // rename(2): two names of one file stay as they are.
  if (replaced?.inode === dentry.inode) return;
  if (dir.removed) throw new NineError("ENOENT", `The directory ${dir.path} was removed`);
  if (replaced) checkReplaceable(dentry, replaced);
  const by = call.user.name;
  const now = tree.now();
  const eid = tree.store.nextEid();
  const logged = tree.log("rename", by, now, {
    ino: dentry.inode.ino,
    parent: dentry.parent.inode.ino,
    name: dentry.name,
    toParent: dir.inode.ino,
    toName: name,
    eid,
    held: (replaced?.inode.holds ?? 0) > 0,
  });
  if (replaced) recordUnlink(tree, replaced, logged, by, now);
  tree.leaving(dentry, logged, by, now);
  tree.places.move(dentry, dir, name, eid);
  tree.entered(dentry, logged, by, now);
  dentry.inode.ctime = now;
}

function link(tree: VolumeTree, dentry: Dentry, dir: Dentry, name: string, { user }: RequestContext): void {
  const { inode } = dentry;
  if (inode.isDirectory) throw new NineError("EPERM", `${dentry.path} is a directory, which has one name`);
  if (inode.nlink === 0) throw new NineError("ENOENT", `${dentry.path} was removed, and cannot be linked to`);
  tree.checkFree(dir, name);
  const now = tree.now();
  const eid = tree.store.nextEid();
  const parent = dir.inode.ino;
  const logged = tree.log("link", user.name, now, { ino: inode.ino, parent, eid, name });
  tree.entered(tree.places.add(dir, name, eid, inode), logged, user.name, now);
  inode.ctime = now;
}

/** Records the removal of a name. With its last name the file is deleted, unless a client holds it. */
function recordUnlink(tree: VolumeTree, dentry: Dentry, logged: Logged, by: string, now: Timestamp): void {
  tree.leaving(dentry, logged, by, now);
  dentry.inode.ctime = now;
  dentry.removed = true;
  tree.open.unlinked(dentry);
  if (dentry.inode.nlink === 0 && dentry.inode.holds === 0) tree.forgotten(dentry.inode);
  tree.places.detach(dentry);
}

function checkNamed(dentry: Dentry, verb: string): void {
  if (dentry.isRoot) throw new NineError("EBUSY", `The root cannot be ${verb}`);
  if (dentry.removed) throw new NineError("ENOENT", `${dentry.path} was removed already`);
}

/** The checks of rename(2) on an existing target. */
function checkReplaceable(from: Dentry, replaced: Dentry): void {
  const isDirectory = replaced.inode.isDirectory;
  if (isDirectory && !from.inode.isDirectory) {
    throw new NineError("EISDIR", `${replaced.path} is a directory`);
  }
  if (!isDirectory && from.inode.isDirectory) {
    throw new NineError("ENOTDIR", `${replaced.path} is not a directory`);
  }
  if (isDirectory && replaced.inode.size > 0) {
    throw new NineError("ENOTEMPTY", `${replaced.path} has ${replaced.inode.size} entries`);
  }
}

function setattr(tree: VolumeTree, dentry: Dentry, change: Change, call: RequestContext): void {
  const { inode } = dentry;
  if (Object.values(change).every((value) => value === undefined)) return;
  if (change.size !== undefined && !inode.contents) {
    const code = inode.isDirectory ? "EISDIR" : "EINVAL";
    throw new NineError(code, `${dentry.path} is not a regular file and has no size to set`);
  }
  if (change.mode !== undefined && inode.type === S.IFLNK) {
    throw new NineError("EOPNOTSUPP", `${dentry.path} is a symbolic link, which has no mode of its own`);
  }
  checkTime(dentry, change.atime);
  checkTime(dentry, change.mtime);
  if (change.size !== undefined && change.size !== inode.size) {
    truncate(tree, dentry, change.size, change, call);
    // Writes are settled when their handle closes, but a truncation by path has no such handle.
    tree.settle(dentry, call.user.name);
    return;
  }
  // truncate(2): truncating to the current size also updates the mtime.
  const cuts: Change = change.size === undefined ? {} : { mtime: "now" };
  setAttributes(tree, dentry, { ...cuts, ...change }, undefined, call);
}

/**
 * A time arrives as a double, which is exact only below 2^53. A larger one would be stored wrongly, or not at
 * all.
 */
function checkTime(dentry: Dentry, time: Change["mtime"]): void {
  if (time === undefined || time === "now") return;
  const { sec, nsec } = time;
  if (Number.isSafeInteger(sec) && Number.isInteger(nsec) && nsec >= 0 && nsec < 1e9) return;
  throw new NineError(
    "EINVAL",
    `A time of ${sec} seconds and ${nsec} nanoseconds for ${dentry.path}; allowed: whole numbers below 2^53 and 1,000,000,000`,
  );
}

/** Truncates or extends the file, and applies the rest of `change`. */
function truncate(
  tree: VolumeTree,
  dentry: Dentry,
  size: number,
  change: Change,
  call: RequestContext,
): void {
  tree.open.beforeWriting(dentry, call.user.name);
  dropCapability(tree, dentry, call);
  const now = tree.now();
  const logged = setAttributes(tree, dentry, { mtime: now, ...change }, size, call);
  const { inode } = dentry;
  inode.contents!.cut(logged, size);
  tree.wrote(dentry);
  inode.version = logged.number;
  inode.muid = call.user.name;
}

function setAttributes(
  tree: VolumeTree,
  dentry: Dentry,
  change: Change,
  size: number | undefined,
  call: RequestContext,
) {
  const { inode } = dentry;
  const now = tree.now();
  const at = (time: Change["atime"], before: typeof now) => time === "now" ? now : clampTime(time) ?? before;
  const chowned = change.uid !== undefined || change.gid !== undefined;
  if (chowned && inode.contents) dropCapability(tree, dentry, call);
  // chown(2) clears the setuid and setgid bits.
  const kept = chowned && !inode.isDirectory ? withoutSetid(inode.mode) : inode.mode;
  const next = {
    mode: change.mode === undefined ? kept : (inode.mode & S.IFMT) | (change.mode & 0o7777),
    uid: change.uid ?? inode.uid,
    gid: change.gid ?? inode.gid,
    flags: change.flags === undefined ? inode.flags : change.flags & FLAGS,
    atime: at(change.atime, inode.atime),
    mtime: at(change.mtime, inode.mtime),
  };
  const logged = tree.log("attributes", call.user.name, now, { ino: inode.ino, size, ...next });
  Object.assign(inode, next);
  inode.ctime = now;
  tree.pend(logged.number, dentry);
  return logged;
}

/** Clamps a time to the range that can be stored, as Linux does. */
function clampTime(time: Timestamp | undefined): Timestamp | undefined {
  return time && { sec: Math.min(Math.max(time.sec, -SEC_MAX), SEC_MAX), nsec: time.nsec };
}

/** Logs a write and makes it visible to readers. It becomes part of a version when the file is settled. */
function write(
  tree: VolumeTree,
  dentry: Dentry,
  handle: Handle,
  offset: number,
  bytes: Uint8Array,
  call: RequestContext,
): number {
  if (bytes.byteLength === 0) return 0;
  const { inode } = dentry;
  const contents = inode.contents!;
  const now = tree.now();
  const by = call.user.name;
  const at = handle.append ? contents.size : offset;
  // Only the server knows where an append ends.
  if (at + bytes.byteLength > Number.MAX_SAFE_INTEGER) {
    throw new NineError("EFBIG", `A write of ${bytes.byteLength} bytes at offset ${at} ends beyond 2^53`);
  }
  tree.open.beforeWriting(dentry, by);
  dropCapability(tree, dentry, call);
  const logged = tree.log("write", by, now, { ino: inode.ino, offset: at, bytes });
  handle.changed = true;
  contents.write(logged, at, at + bytes.byteLength);
  tree.wrote(dentry);
  inode.touched(logged.number, by, now);
  if (call.user.standing !== "owner" && withoutSetid(inode.mode) !== inode.mode) {
    setAttributes(tree, dentry, { mode: withoutSetid(inode.mode) & 0o7777 }, undefined, call);
  }
  if (contents.isVersionDue) tree.settle(dentry, call.user.name);
  return bytes.byteLength;
}

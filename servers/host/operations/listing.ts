import { Errno, NineError, NOBODY, plainAttr, S } from "../../../9p/interface/mod.ts";
import type { Attr, Entry, U64 } from "../../../9p/mod.ts";
import { c, errno, failure, interrupted, OPEN, SEEK_SET, SYS } from "../../../os/libc/mod.ts";
import { isCoarse, racyMs } from "../../../lib/time/racy_times.ts";
import { stale } from "../descriptors.ts";
import type { Handle } from "../handle.ts";
import { DIRENTS, eachDirent } from "../libc/dirent.ts";
import { stat, statAt, statFd } from "../libc/statx.ts";
import { component } from "../libc/cstring.ts";
import type { Dentry } from "../dentry.ts";
import type { HostTree } from "../tree.ts";
import { FAT_MAGICS } from "../inodes/device.ts";

/** How many unrepresentable names are kept for the error message. */
const UNNAMED_MAX = 11;
/** How much of such a name is shown. */
const SHOWN_BYTES = 40;
const FUSE_SUPER_MAGIC = 0x65735546;

/** The entries of a directory as they were at one time, or those of them that have been read so far. */
class Listing {
  entries: Entry[] = [];
  complete = false;
  /** The handle's `unnamed`, once the listing is complete. */
  unnamed: readonly string[] = [];
  /** Given up to save memory, or because the directory has changed: go on from the cookie. */
  dead = false;
  /** How many of its entries are charged to a handle. */
  reserved = 0;
  /** The directory's time of change when the reading began. No program can set it, and every other change shows in it. */
  readonly #ctimeSec = stat.ctimeSec;
  readonly #ctimeNsec = stat.ctimeNsec;

  constructor(
    /** Whether it starts at the directory's start, and so may become the cached one. */
    readonly whole: boolean,
  ) {}

  /** Whether the directory that was looked at last still has that time. */
  isCurrent(): boolean {
    return stat.ctimeNsec === this.#ctimeNsec && stat.ctimeSec === this.#ctimeSec;
  }
}

/** Where a handle's listing is: before `entries[at]`. */
export interface Cursor {
  listing: Listing;
  at: number;
  /** Whether the directory's time, as it was when the reading began, will show any later change. */
  isCacheable: boolean;
}

/**
 * Listings that are remembered, by the directory's qid.path, up to a number of entries. One is served again as long as
 * the directory has the same time of change.
 */
export class Listings {
  readonly #cached = new Map<number, Listing>();
  #entries = 0;

  constructor(readonly entriesMax: number) {}

  /** The listing of the directory that was looked at last. */
  get(path: number): Listing | undefined {
    const listing = this.#cached.get(path);
    if (listing === undefined) return undefined;
    if (!listing.isCurrent()) return this.drop(path), undefined;
    this.#cached.delete(path);
    this.#cached.set(path, listing);
    return listing;
  }

  add(path: number, listing: Listing): void {
    this.drop(path);
    this.#cached.set(path, listing);
    this.#entries += listing.entries.length;
    this.#shrink();
  }

  /** The directory has changed. */
  drop(path: number): void {
    const listing = this.#cached.get(path);
    if (listing === undefined) return;
    this.#cached.delete(path);
    this.#entries -= listing.entries.length;
    listing.dead = true;
    listing.entries = [];
  }

  /** Makes room for more entries in a listing that a handle is reading; false if there is none. */
  reserve(listing: Listing, more: number): boolean {
    this.#shrink(more);
    if (this.#entries + more > this.entriesMax) return false;
    this.#entries += more;
    listing.reserved += more;
    return true;
  }

  unreserve(listing: Listing): void {
    this.#entries -= listing.reserved;
    listing.reserved = 0;
  }

  #shrink(more = 0): void {
    for (const path of this.#cached.keys()) {
      if (this.#entries + more <= this.entriesMax) return;
      this.drop(path);
    }
  }
}

/**
 * The entries after `cookie`. Without attributes they may come from the cache, are then shared (not to be changed), and
 * their qid.version dates from when the directory was read; all else about them is current. With attributes, everything
 * is current.
 */
export function list(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle,
  cookie: U64,
  max: number,
  withAttr: boolean,
): Entry[] {
  if (handle.kind !== "directory") {
    throw new NineError("ENOTDIR", `${tree.pathOf(dentry)} is not a directory`);
  }
  // A directory that was moved out of the folder is not served any longer.
  if (!dentry.removed) tree.descriptors.of(dentry);
  const cursor = cookie === 0 ? start(tree, dentry, handle) : resume(tree, dentry, handle, cookie);
  for (;;) {
    const { listing } = cursor;
    if (cursor.at >= listing.entries.length) {
      if (listing.complete) return end(tree, dentry, handle);
      readMore(tree, dentry, handle, cursor);
      continue;
    }
    const entries = listing.entries.slice(cursor.at, cursor.at + Math.max(1, max));
    cursor.at += entries.length;
    if (!withAttr) return entries;
    const filled = fill(tree, dentry, handle.fd, entries);
    if (filled.length > 0) return filled;
  }
}

/** After the last entry, reports the names that cannot be shown. They are never left out silently. */
function end(tree: HostTree, dentry: Dentry, { unnamed }: Handle): [] {
  if (unnamed.length === 0) return [];
  throw new NineError(
    "ENAMETOOLONG",
    `${tree.pathOf(dentry)} has names that take more than 255 bytes as text: ${
      unnamed.slice(0, 10).join(", ")
    }${unnamed.length > 10 ? " …" : ""}; rename them on the machine`,
  );
}

/** Ends the handle's listing and releases its memory. */
export function endListing(tree: HostTree, handle: Handle): void {
  if (handle.cursor !== undefined) tree.listings.unreserve(handle.cursor.listing);
  handle.cursor = undefined;
}

function start(tree: HostTree, dentry: Dentry, handle: Handle): Cursor {
  endListing(tree, handle);
  if (!statFd(handle.fd)) throw failure(errno(), `Look at ${tree.pathOf(dentry)}`);
  // Another folder has taken the root's path since it was opened.
  if (dentry.isRoot && !dentry.inode.isLastStat()) throw stale(dentry);
  const cached = tree.listings.get(dentry.inode.path);
  handle.unnamed = cached?.unnamed ?? [];
  if (cached !== undefined) return handle.cursor = { listing: cached, at: 0, isCacheable: false };
  const listing = new Listing(true);
  // Waiting does not make the time of a directory on FAT reliable: its root has none, and cameras add files without changing
  // it. The same goes for the cloud storage behind many FUSE mounts.
  const isCacheable = !isCoarse(stat) && !FAT_MAGICS.includes(dentry.inode.device.magic) &&
    racyMs(stat) === 0;
  if (handle.wasListed && dentry.inode.device.magic === FUSE_SUPER_MAGIC && !dentry.removed) {
    reopen(tree, dentry, handle);
  } else seek(tree, dentry, handle, 0);
  return handle.cursor = { listing, at: 0, isCacheable };
}

function resume(tree: HostTree, dentry: Dentry, handle: Handle, cookie: U64): Cursor {
  const cursor = handle.cursor;
  if (cursor !== undefined && !cursor.listing.dead) {
    const { entries } = cursor.listing;
    if (cursor.at > 0 && entries[cursor.at - 1].cookie === cookie) return cursor;
    const found = entries.findIndex((entry) => entry.cookie === cookie);
    if (found >= 0) {
      cursor.at = found + 1;
      return cursor;
    }
  }
  endListing(tree, handle);
  seek(tree, dentry, handle, cookie);
  return handle.cursor = { listing: new Listing(false), at: 0, isCacheable: false };
}

/** Goes back to the start. On sshfs, a rewound directory reads as empty, and its cache then shows that to every program. */
function reopen(tree: HostTree, dentry: Dentry, handle: Handle): void {
  const fd = tree.reopen(handle.fd, OPEN.DIRECTORY);
  const isReplaced = fd >= 0 && c.dup3(fd, handle.fd, OPEN.CLOEXEC) >= 0;
  const number = errno();
  if (fd >= 0) c.close(fd);
  if (!isReplaced) throw failure(number, `List ${tree.pathOf(dentry)} again`);
}

function seek(tree: HostTree, dentry: Dentry, handle: Handle, cookie: U64): void {
  if (c.lseek(handle.fd, cookie, SEEK_SET) < 0) {
    throw failure(errno(), `Go to cookie ${cookie} of ${tree.pathOf(dentry)}`);
  }
}

/** Reads the next piece of the directory into the cursor's listing, which may then be complete. */
function readMore(tree: HostTree, dentry: Dentry, handle: Handle, cursor: Cursor): void {
  handle.wasListed = true;
  let length;
  do length = c.getdents64(SYS.getdents64, handle.fd, DIRENTS, DIRENTS.length); while (interrupted(length));
  if (length < 0) {
    const number = errno();
    // Listing a directory that was removed while open fails.
    if (dentry.removed) length = 0;
    else throw failure(number, `List ${tree.pathOf(dentry)}`);
  }
  const { listing } = cursor;
  if (length === 0) return complete(tree, dentry, handle, cursor);

  const entries: Entry[] = [];
  const { number: dev } = dentry.inode.device;
  eachDirent(length, (record) => {
    const { name } = record;
    if (name === undefined) return leaveOut(tree, dentry, handle, record.nameAt);
    const child = component(name);
    const isLookedAt = tree.problemAt(dentry, name) === undefined;
    if (isLookedAt && statAt(handle.fd, child)) {
      const qid = tree.inodes.qid(handle.fd, child, false);
      entries.push({ name, qid, cookie: record.next, mode: stat.mode & S.IFMT });
    } else if (!isLookedAt || errno() !== Errno.ENOENT) {
      // A mount that must not be touched, or a directory that may be read but not searched: the name can be seen alone.
      const qid = tree.inodes.guess(record.inoLow, record.inoHigh, dev, record.type << 12);
      entries.push({ name, qid, cookie: record.next, mode: record.type << 12 });
    }
  });

  if (listing.whole && tree.listings.reserve(listing, entries.length)) {
    listing.entries.push(...entries);
    return;
  }
  if (!listing.whole) {
    listing.entries = entries;
    cursor.at = 0;
    return;
  }
  // Too many to remember: only this piece, from here on.
  endListing(tree, handle);
  const piece = new Listing(false);
  piece.entries = entries;
  cursor.listing = piece;
  cursor.at = 0;
  handle.cursor = cursor;
}

function leaveOut(tree: HostTree, dentry: Dentry, handle: Handle, at: number): void {
  // A client that goes back to a cookie reads it again.
  const bytes = DIRENTS.subarray(at, DIRENTS.indexOf(0, at));
  // Enough bytes to recognise the name.
  const name = Array.from(
    bytes.subarray(0, SHOWN_BYTES),
    (byte) => byte < 0x80 ? String.fromCharCode(byte) : `\\x${byte.toString(16)}`,
  ).join("") + (bytes.length > SHOWN_BYTES ? "…" : "");
  if (handle.unnamed.length < UNNAMED_MAX && !handle.unnamed.includes(name)) {
    handle.unnamed = [...handle.unnamed, name];
  }
  tree.onHidden?.(tree.pathOf(dentry));
}

function complete(tree: HostTree, dentry: Dentry, handle: Handle, cursor: Cursor): void {
  const { listing } = cursor;
  listing.complete = true;
  listing.unnamed = handle.unnamed;
  if (!listing.whole || dentry.removed || !cursor.isCacheable) return;
  if (!statFd(handle.fd) || !listing.isCurrent()) return;
  tree.listings.unreserve(listing);
  tree.listings.add(dentry.inode.path, listing);
}

/** Adds current attributes and drops entries that are gone. An entry whose stat fails shows only its type. */
function fill(tree: HostTree, dentry: Dentry, dirfd: number, entries: Entry[]): Entry[] {
  const filled: Entry[] = [];
  for (const entry of entries) {
    const { name, cookie } = entry;
    const child = component(name);
    const isLookedAt = tree.problemAt(dentry, name) === undefined;
    if (isLookedAt && statAt(dirfd, child)) {
      const qid = tree.inodes.qid(dirfd, child, true);
      const attr: Attr = tree.attr(qid);
      filled.push({ name, qid, cookie, mode: attr.mode, attr });
    } else if (!isLookedAt || errno() !== Errno.ENOENT) {
      const { principals } = tree;
      const attr = plainAttr(entry.qid, entry.mode, principals.user(NOBODY), principals.group(NOBODY));
      filled.push({ ...entry, attr });
    }
  }
  return filled;
}

import { canWrite, Errno, NineError, O, Qt, S } from "../../../9p/interface/mod.ts";
import type { MaybePromise, RequestContext } from "../../../9p/mod.ts";
import { c, errno, failure, interrupted, OPEN } from "../../../os/libc/mod.ts";
import { openErrno, stale } from "../descriptors.ts";
import { Handle } from "../handle.ts";
import { component } from "../libc/cstring.ts";
import { endListing } from "./listing.ts";
import { stat, statFd } from "../libc/statx.ts";
import type { Dentry } from "../dentry.ts";
import { WaitQueue } from "../stream.ts";
import type { HostTree } from "../tree.ts";

/** Opens the dentry's file for a client. A fifo for writing waits for its reader, unless `flags` has NONBLOCK. */
export function open(
  tree: HostTree,
  dentry: Dentry,
  flags: number,
  call: RequestContext,
): MaybePromise<Handle> {
  const { inode } = dentry;
  if (inode.isDir) return openDirectory(tree, dentry, flags, call);
  if (inode.isSymlink) {
    throw new NineError("ELOOP", `${tree.pathOf(dentry)} is a symbolic link; read it as one`);
  }
  const handle = attempt(tree, dentry, flags, call);
  if (handle !== undefined) return handle;
  return new WaitQueue().wait(() => {
    tree.descriptors.begin();
    return attempt(tree, dentry, flags, call);
  }, call);
}

/** Translates a client's flags for openat(2). NONBLOCK: even a file that a fifo has just replaced must not block. */
export function systemFlags(flags: number, qtFlags: number): number {
  const append = (qtFlags & Qt.APPEND) !== 0 ? OPEN.APPEND : 0;
  const wanted = flags & (O.ACCMODE | O.APPEND | O.SYNC | O.DSYNC);
  return wanted | append | OPEN.NONBLOCK | OPEN.NOCTTY | OPEN.NOFOLLOW | OPEN.CLOEXEC;
}

export function closeHandle(tree: HostTree, dentry: Dentry, handle: Handle): void {
  if (handle.fd < 0) return;
  endListing(tree, handle);
  tree.handles.delete(handle);
  tree.windows.close(handle);
  const fd = handle.fd;
  handle.fd = -1;
  // After EINTR Linux has closed the descriptor all the same.
  if (c.close(fd) < 0 && errno() !== Errno.EINTR) throw failure(errno(), `Close ${tree.pathOf(dentry)}`);
}

function openDirectory(tree: HostTree, dentry: Dentry, flags: number, call: RequestContext): Handle {
  if (canWrite(flags) || (flags & O.TRUNC) !== 0) {
    throw new NineError("EISDIR", `${tree.pathOf(dentry)} is a directory; it can only be opened for reading`);
  }
  // Not as "." in the directory: that asks for the right to search it, where reading is enough.
  const fd = tree.reopen(tree.descriptors.of(dentry), OPEN.DIRECTORY | unaskedFlag(call));
  if (fd < 0) throw failure(openErrno(), `Open the directory ${tree.pathOf(dentry)}`);
  return keep(tree, new Handle(lowered(tree, fd, call), flags, "directory", false));
}

/** open(2) refuses O_NOATIME with EPERM unless the process owns the file or is root. */
function unaskedFlag({ isUnasked }: RequestContext): number {
  return isUnasked ? OPEN.NOATIME : 0;
}

/** One attempt to open; undefined if it is worth another one later. */
function attempt(tree: HostTree, dentry: Dentry, flags: number, call: RequestContext): Handle | undefined {
  const { inode } = dentry;
  const wanted = systemFlags(flags, inode.flags) | unaskedFlag(call);
  // With a descriptor at hand, opening it anew takes 1.0 µs, by name and with the check 1.2; getting one first, 1.8.
  const ready = dentry.removed ? tree.descriptors.of(dentry) : tree.descriptors.ready(dentry);
  const found = ready >= 0
    ? tree.reopen(ready, wanted)
    : tree.descriptors.openat(tree.descriptors.of(dentry.parent), component(dentry.name), wanted, 0);
  if (found < 0) {
    const number = openErrno();
    const isWorthWaiting = number === Errno.EAGAIN || (number === Errno.ENXIO && inode.type === S.IFIFO);
    if (isWorthWaiting && (flags & O.NONBLOCK) === 0) return undefined;
    if (number === Errno.ENOENT || number === Errno.ELOOP) throw stale(dentry);
    throw failure(number, `Open ${tree.pathOf(dentry)} with flags 0o${flags.toString(8)}`);
  }
  const fd = lowered(tree, found, call);
  if (!statFd(fd) || !inode.isLastStat()) {
    c.close(fd);
    throw stale(dentry);
  }
  inode.observe();
  const handle = new Handle(fd, flags, inode.isRegular ? "regular" : "stream", inode.type !== S.IFIFO);
  if (canWrite(flags)) {
    handle.clearSetid = (stat.mode & (S.ISUID | S.ISGID)) !== 0 && call.user.standing !== "owner" &&
      tree.principals.user(stat.uid) !== call.user.name;
  }
  if ((flags & O.TRUNC) !== 0 && inode.isRegular && (inode.flags & Qt.APPEND) === 0) {
    truncate(tree, dentry, fd, canWrite(flags));
  }
  return keep(tree, handle);
}

/** Renumbers a client's descriptor below the reserve. Closes it and throws if no number is free. */
function lowered(tree: HostTree, fd: number, { user }: RequestContext): number {
  try {
    return tree.descriptors.lower(fd, user);
  } catch (error) {
    c.close(fd);
    throw error;
  }
}

/**
 * Empties the file behind `fd`, which is closed where that fails. Not by O_TRUNC in open: that would empty a file that
 * has just taken the name. open(5) allows OTRUNC with OREAD; ftruncate(2) then needs a descriptor of its own.
 */
function truncate(tree: HostTree, dentry: Dentry, fd: number, isWritable: boolean): void {
  const writable = isWritable ? fd : tree.reopen(fd, O.WRONLY | OPEN.NONBLOCK | OPEN.CLOEXEC);
  let result = writable;
  if (writable >= 0) { do result = c.ftruncate(writable, 0); while (interrupted(result)); }
  const error = result < 0 ? failure(errno(), `Truncate ${tree.pathOf(dentry)}`) : undefined;
  if (writable >= 0 && writable !== fd) c.close(writable);
  if (error) {
    c.close(fd);
    throw error;
  }
  dentry.inode.changed();
}

export function keep(tree: HostTree, handle: Handle): Handle {
  tree.handles.add(handle);
  return handle;
}

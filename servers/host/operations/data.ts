import { Errno, NineError, O, Qt, S } from "../../../9p/interface/mod.ts";
import type { MaybePromise, RequestContext } from "../../../9p/mod.ts";
import { c, errno, F_DUPFD_CLOEXEC, F_SETFL, failure, OPEN } from "../../../os/libc/mod.ts";
import type { Handle } from "../handle.ts";
import { stat, statFd } from "../libc/statx.ts";
import type { Dentry } from "../dentry.ts";
import { descriptorOf, isHungUp, WaitQueue } from "../stream.ts";
import type { HostTree } from "../tree.ts";

/** Reads at once from files; from streams, as soon as they have something. */
export function read(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle,
  offset: number,
  into: Uint8Array,
  call: RequestContext,
): number | Promise<Uint8Array> {
  if (handle.kind === "directory") {
    throw new NineError("EISDIR", `${tree.pathOf(dentry)} is a directory; list it`);
  }
  if (into.length === 0) return 0;
  // Reads are served in arrival order.
  if (handle.reads === undefined || handle.reads.isEmpty) {
    const size = readOnce(tree, dentry, handle, offset, into as Uint8Array<ArrayBuffer>);
    if (size !== undefined) return size;
  }
  if ((handle.flags & O.NONBLOCK) !== 0) {
    throw new NineError(
      "EAGAIN",
      `${tree.pathOf(dentry)} has nothing to read now, and was opened with O_NONBLOCK`,
    );
  }
  const wanted = Math.min(into.length, waited.length);
  return (handle.reads ??= new WaitQueue()).wait(() => {
    const size = readOnce(tree, dentry, handle, offset, waited.subarray(0, wanted));
    return size === undefined ? undefined : waited.slice(0, size);
  }, call);
}

/** One buffer, the size of a pipe's, for all reads that waited, so that they hold no memory while waiting. */
const waited = new Uint8Array(64 * 1024);

/** Writes what the file takes: all, or less where it is full. */
export function write(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle,
  offset: number,
  data: Uint8Array,
  call: RequestContext,
): MaybePromise<number> {
  if (data.length === 0) return 0;
  if (handle.clearSetid) clearSetid(tree, dentry, handle);
  if (
    call.appends && handle.kind === "regular" && !(handle.flags & O.APPEND) &&
    !(dentry.inode.flags & Qt.APPEND)
  ) {
    // With O_APPEND, Linux ignores the offset of pwrite(2).
    c.fcntl(handle.fd, F_SETFL, OPEN.NONBLOCK | OPEN.APPEND);
    try {
      return write(tree, dentry, handle, offset, data, { user: call.user, signal: call.signal });
    } finally {
      c.fcntl(handle.fd, F_SETFL, OPEN.NONBLOCK);
    }
  }
  if (handle.writes === undefined || handle.writes.isEmpty) {
    const size = writeOnce(tree, dentry, handle, offset, data as Uint8Array<ArrayBuffer>);
    if (size !== undefined) return size;
  }
  if ((handle.flags & O.NONBLOCK) !== 0) {
    throw new NineError("EAGAIN", `${tree.pathOf(dentry)} is full now, and was opened with O_NONBLOCK`);
  }
  const own = data.slice();
  return (handle.writes ??= new WaitQueue()).wait(() => writeOnce(tree, dentry, handle, offset, own), call);
}

/**
 * fsync(2) or fdatasync(2) on a thread of its own, so that the node goes on while the disk works. That thread keeps its
 * errno to itself: whatever went wrong is EIO. A directory that is not open stands for everything in it, by syncfs(2).
 */
export async function fsync(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle | undefined,
  dataOnly: boolean,
): Promise<void> {
  const fd = durable(tree, dentry, handle);
  const path = tree.pathOf(dentry);
  try {
    const name = handle === undefined && dentry.inode.isDir ? "syncfs" : dataOnly ? "fdatasync" : "fsync";
    if (await c[`${name}InThread`](fd) < 0) {
      throw new NineError("EIO", `Make ${path} durable: ${name} failed`);
    }
  } finally {
    c.close(fd);
  }
}

/**
 * A descriptor of our own to make durable, as the client may close its file meanwhile: the handle's, or of the file,
 * or, for what has no content of its own (symlinks, fifos, devices, sockets), of the directory that holds it.
 */
function durable(tree: HostTree, dentry: Dentry, handle: Handle | undefined): number {
  if (handle !== undefined && handle.fd >= 0 && handle.kind !== "stream") {
    const fd = c.fcntl(handle.fd, F_DUPFD_CLOEXEC, 0);
    if (fd < 0) throw failure(errno(), `Make ${tree.pathOf(dentry)} durable`);
    return fd;
  }
  const { type } = dentry.inode;
  if (type !== S.IFREG && type !== S.IFDIR) return tree.openAnew(dentry.parent, OPEN.DIRECTORY);
  try {
    return tree.openAnew(dentry, O.RDONLY);
  } catch (error) {
    if (type === S.IFDIR || !(error instanceof NineError) || error.errno !== Errno.EACCES) throw error;
    return tree.openAnew(dentry, O.WRONLY);
  }
}

function readOnce(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle,
  offset: number,
  into: Uint8Array<ArrayBuffer>,
): number | undefined {
  const fd = descriptorOf(handle);
  for (;;) {
    const size = handle.kind === "stream" && !handle.seekable
      ? c.read(fd, into, into.length)
      : c.pread(fd, into, into.length, offset);
    if (size > 0) return size;
    if (size === 0) return dentry.inode.type === S.IFIFO && !isHungUp(fd) ? undefined : 0;
    const number = errno();
    if (number === Errno.EINTR) continue;
    if (number === Errno.EAGAIN) return undefined;
    if (number === Errno.ESPIPE && handle.seekable) handle.seekable = false;
    else throw failure(number, `Read ${into.length} bytes at ${offset} of ${tree.pathOf(dentry)}`);
  }
}

function writeOnce(
  tree: HostTree,
  dentry: Dentry,
  handle: Handle,
  offset: number,
  data: Uint8Array<ArrayBuffer>,
): number | undefined {
  const fd = descriptorOf(handle);
  for (;;) {
    const size = handle.kind === "stream" && !handle.seekable
      ? c.write(fd, data, data.length)
      : c.pwrite(fd, data, data.length, offset);
    if (size >= 0) {
      dentry.inode.changed();
      return size;
    }
    const number = errno();
    if (number === Errno.EINTR) continue;
    if (number === Errno.EAGAIN) return undefined;
    if (number === Errno.ESPIPE && handle.seekable) handle.seekable = false;
    else throw failure(number, `Write ${data.length} bytes at ${offset} of ${tree.pathOf(dentry)}`);
  }
}

/** Clears setuid and setgid, as the kernel does when an unprivileged user writes. The node's process may be privileged. */
function clearSetid(tree: HostTree, dentry: Dentry, handle: Handle): void {
  handle.clearSetid = false;
  if (!statFd(handle.fd) || c.fchmod(handle.fd, stat.mode & 0o7777 & ~(S.ISUID | S.ISGID)) < 0) {
    throw failure(errno(), `Take setuid and setgid from ${tree.pathOf(dentry)} before writing to it`);
  }
}

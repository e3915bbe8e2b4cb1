import { canWrite, NineError, NOBODY, O, S } from "../../../9p/interface/mod.ts";
import type { Change, Principal, Timestamp } from "../../../9p/mod.ts";
import { AT, c, errno, failure, interrupted, KEEP_ID, UTIME_NOW, UTIME_OMIT } from "../../../os/libc/mod.ts";
import { writeFlags } from "../inodes/flags.ts";
import type { Handle } from "../handle.ts";
import { EMPTY } from "../libc/cstring.ts";
import { stat } from "../libc/statx.ts";
import type { Dentry } from "../dentry.ts";
import type { HostTree } from "../tree.ts";

/** The descriptor of the file that is changed: O_PATH unless `isOpen`. */
interface Changed {
  readonly fd: number;
  readonly isOpen: boolean;
}

/**
 * Changes attributes, all or none. Truncation cannot be undone, so it comes after every step that may fail;
 * the owner comes before the mode, because chown(2) takes setuid and setgid away.
 */
export function setattr(tree: HostTree, dentry: Dentry, change: Change, handle: Handle | undefined): void {
  const { inode } = dentry;
  const path = tree.pathOf(dentry);
  if (change.mode !== undefined && inode.isSymlink) {
    throw new NineError("EOPNOTSUPP", `${path} is a symbolic link, which has no mode of its own`);
  }
  if (change.size !== undefined && !inode.isRegular) {
    throw new NineError(
      inode.isDir ? "EISDIR" : "EINVAL",
      `${path} is not a regular file and cannot be truncated`,
    );
  }
  const setsFlags = change.flags !== undefined && change.flags !== inode.flags;
  if (setsFlags && !inode.isRegular && !inode.isDir) {
    throw new NineError("EOPNOTSUPP", `${path} is neither a file nor a directory and has no flags`);
  }
  // An open file is changed by its own descriptor, which spares finding it and the way through /proc.
  const open = handle?.kind === "regular" && handle.fd >= 0 ? handle : undefined;
  const file = { fd: open?.fd ?? tree.descriptors.of(dentry), isOpen: open !== undefined };
  const { fd } = file;
  tree.look(dentry, open);
  const undo: (() => void)[] = [];
  try {
    if (change.uid !== undefined || change.gid !== undefined) {
      const { uid, gid, mode } = stat;
      chown(fd, uidOf(tree, change.uid), gidOf(tree, change.gid), path);
      undo.push(() => {
        chown(fd, uid, gid, path);
        if (!inode.isSymlink) tree.chmod(fd, mode & 0o7777);
      });
      tree.look(dentry, open);
    }
    // Skips chmod to the same mode if an explicit mtime is set too, which needs the same right and also moves
    // ctime.
    const hasMode = change.mode === (stat.mode & 0o7777) && change.mode <= 0o777 &&
      typeof change.mtime === "object";
    if (change.mode !== undefined && !hasMode) {
      const before = stat.mode & 0o7777;
      chmod(tree, file, change.mode & 0o7777, path);
      undo.push(() => chmod(tree, file, before, path));
    }
    if (setsFlags) {
      const before = inode.flags;
      writeFlags(fd, change.flags!, path);
      undo.push(() => {
        inode.flags = before;
        writeFlags(fd, before, path);
      });
      inode.flags = change.flags!;
      if (!dentry.isRoot) tree.listings.drop(dentry.parent.inode.path);
    }
    const setsTimes = change.atime !== undefined || change.mtime !== undefined;
    if (setsTimes) {
      const atime = { sec: stat.atimeSec, nsec: stat.atimeNsec };
      const mtime = { sec: stat.mtimeSec, nsec: stat.mtimeNsec };
      utimens(tree, file, change.atime, change.mtime, path);
      undo.push(() => utimens(tree, file, atime, mtime, path));
    }
    if (change.size !== undefined) {
      cut(tree, dentry, change.size, handle);
      inode.changed();
      // Truncation set the mtime, and may have cleared setuid and setgid.
      if (setsTimes) utimens(tree, file, change.atime, change.mtime, path);
      if (change.mode !== undefined && (change.mode & (S.ISUID | S.ISGID)) !== 0) {
        chmod(tree, file, change.mode & 0o7777, path);
      }
    }
  } catch (error) {
    for (const step of undo.reverse()) {
      try {
        step();
      } catch {
        // The client must get the original error, and the other steps can still be undone.
      }
    }
    throw error;
  }
  tree.look(dentry, handle);
}

function uidOf(tree: HostTree, user: Principal | undefined): number {
  if (user === undefined) return KEEP_ID;
  const uid = tree.principals.uid(user);
  if (uid === NOBODY && tree.principals.user(uid) !== user) throw unnumbered(user);
  return uid;
}

function gidOf(tree: HostTree, group: Principal | undefined): number {
  if (group === undefined) return KEEP_ID;
  const gid = tree.principals.gid(group);
  if (gid === NOBODY && tree.principals.group(gid) !== group) throw unnumbered(group);
  return gid;
}

function unnumbered(principal: Principal): NineError {
  return new NineError(
    "EINVAL",
    `${JSON.stringify(principal)} has no number on this machine to own files by`,
  );
}

function chown(fd: number, uid: number, gid: number, path: string): void {
  if (c.fchownat(fd, EMPTY, uid, gid, AT.EMPTY_PATH) < 0) {
    throw failure(errno(), `Change the owner of ${path} to user ${shown(uid)} and group ${shown(gid)}`);
  }
}

function chmod(tree: HostTree, { fd, isOpen }: Changed, mode: number, path: string): void {
  const isDone = isOpen ? c.fchmod(fd, mode) === 0 : tree.chmod(fd, mode);
  if (!isDone) throw failure(errno(), `Set the mode of ${path} to 0o${mode.toString(8)}`);
}

/** `struct timespec { i64 tv_sec; i64 tv_nsec; }[2]`: access, modification. */
const times = new BigInt64Array(new ArrayBuffer(32));
const timesBytes = new Uint8Array(times.buffer);

function utimens(
  tree: HostTree,
  { fd, isOpen }: Changed,
  atime: Change["atime"],
  mtime: Change["mtime"],
  path: string,
): void {
  put(0, atime);
  put(2, mtime);
  const isDone = isOpen ? c.futimens(fd, timesBytes) === 0 : tree.utimens(fd, timesBytes);
  if (!isDone) throw failure(errno(), `Set the times of ${path}`);
}

function put(at: number, time: Timestamp | "now" | undefined): void {
  const isTime = typeof time === "object";
  times[at] = BigInt(isTime ? time.sec : 0);
  times[at + 1] = BigInt(isTime ? time.nsec : time === "now" ? UTIME_NOW : UTIME_OMIT);
}

function cut(tree: HostTree, dentry: Dentry, size: number, handle: Handle | undefined): void {
  const isWritable = handle?.kind === "regular" && canWrite(handle.flags) && handle.fd >= 0;
  const fd = isWritable ? handle.fd : tree.openAnew(dentry, O.WRONLY);
  let result;
  do result = c.ftruncate(fd, size); while (interrupted(result));
  const number = result < 0 ? errno() : 0;
  if (!isWritable) c.close(fd);
  if (number !== 0) throw failure(number, `Truncate ${tree.pathOf(dentry)} to ${size} bytes`);
}

function shown(id: number): string {
  return id === KEEP_ID ? "as before" : String(id);
}

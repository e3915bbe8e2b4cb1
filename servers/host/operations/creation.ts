import { Errno, NineError, S } from "../../../9p/interface/mod.ts";
import type { Created, Creation, RequestContext } from "../../../9p/mod.ts";
import { AT, c, errno, failure, OPEN, SYS } from "../../../os/libc/mod.ts";
import { openErrno } from "../descriptors.ts";
import { writeFlags } from "../inodes/flags.ts";
import { Handle } from "../handle.ts";
import { component, EMPTY, path } from "../libc/cstring.ts";
import { stat, statAt, statFd } from "../libc/statx.ts";
import { keep, systemFlags } from "./open.ts";
import type { Dentry } from "../dentry.ts";
import type { HostTree } from "../tree.ts";

/** Makes a regular file and opens it. */
export function create(
  tree: HostTree,
  dir: Dentry,
  name: string,
  what: Creation,
  flags: number,
  call: RequestContext,
): Created<Dentry, Handle> {
  const dirfd = tree.directory(dir);
  const gid = groupOf(tree, what, call);
  // O_EXCL follows no symlink by itself, and 9pfuse refuses O_NOFOLLOW for a new file.
  const wanted = systemFlags(flags, what.flags ?? 0) & ~OPEN.NOFOLLOW | OPEN.CREAT | OPEN.EXCL;
  let fd = tree.descriptors.openat(dirfd, component(name), wanted, what.mode & 0o777);
  if (fd < 0) throw failure(openErrno(), `Create ${tree.pathOf(dir, name)}`);
  try {
    fd = tree.descriptors.lower(fd, call.user);
    endow(tree, { dir, dirfd, name, fd }, what, gid, call);
    const dentry = settle(tree, dir, dirfd, name, what.flags ?? 0);
    return { node: dentry, handle: keep(tree, new Handle(fd, flags, "regular", true)) };
  } catch (error) {
    retract(dirfd, name, fd);
    c.close(fd);
    throw error;
  }
}

/** Makes a directory, symlink, device, fifo or socket. */
export function make(
  tree: HostTree,
  dir: Dentry,
  name: string,
  what: Creation,
  call: RequestContext,
): Dentry {
  const dirfd = tree.directory(dir);
  const type = what.mode & S.IFMT;
  const path = tree.pathOf(dir, name);
  const gid = groupOf(tree, what, call);
  if (makeName(dirfd, name, what, type) < 0) throw failure(errno(), `Make ${path}`);
  const child = tree.descriptors.openat(dirfd, component(name), OPEN.PATH | OPEN.NOFOLLOW, 0);
  if (child < 0) throw failure(openErrno(), `Find ${path} after making it`);
  try {
    if (!statFd(child) || (stat.mode & S.IFMT) !== type) {
      throw new NineError("ESTALE", `${path} was replaced by another program while it was made`);
    }
    try {
      endow(tree, { dir, dirfd, name, fd: child }, what, gid, call);
      return settle(tree, dir, dirfd, name, what.flags ?? 0);
    } catch (error) {
      retract(dirfd, name, child);
      throw error;
    }
  } finally {
    c.close(child);
  }
}

function makeName(dirfd: number, name: string, what: Creation, type: number): number {
  const child = component(name);
  switch (type) {
    case S.IFDIR:
      return c.mkdirat(dirfd, child, what.mode & 0o1777);
    case S.IFLNK:
      if (!what.target) throw new NineError("ENOENT", "A symbolic link without a target");
      return c.symlinkat(path(what.target, 1), dirfd, child);
    case S.IFIFO:
    case S.IFSOCK:
      return c.mknodat(SYS.mknodat, dirfd, child, type | what.mode & 0o777, 0);
    case S.IFCHR:
    case S.IFBLK:
      return c.mknodat(SYS.mknodat, dirfd, child, type | what.mode & 0o777, what.rdev ?? 0);
    default:
      throw new NineError("EINVAL", `Cannot make a file of type 0o${type.toString(8)}`);
  }
}

/** A file that was just made. `fd` may be O_PATH. */
interface Made {
  readonly dir: Dentry;
  readonly dirfd: number;
  readonly name: string;
  readonly fd: number;
}

/**
 * Gives the new file its owner, its mode (whatever the process's umask took, and after chown(2), which clears setuid
 * and setgid) and its flags. `stat` then shows it.
 */
function endow(
  tree: HostTree,
  made: Made,
  what: Creation,
  wantedGid: number | undefined,
  call: RequestContext,
): void {
  const { fd } = made;
  const path = () => tree.pathOf(made.dir, made.name);
  if (!statFd(fd)) throw failure(errno(), `Look at ${path()}`);
  const { uid: hasUid, gid: hasGid, mode: hasMode } = stat;
  const isOwner = call.user.standing === "owner";
  // The owner makes files as the node's process would.
  const uid = isOwner && what.uid === call.user.name ? hasUid : tree.principals.uid(what.uid);
  const type = hasMode & S.IFMT;
  const mode = (what.mode & 0o7777) | (type === S.IFDIR ? hasMode & S.ISGID : 0);
  const isOtherGroup = wantedGid !== undefined && wantedGid !== hasGid;
  if (uid === hasUid && !isOtherGroup && (hasMode & 0o7777) === mode && !what.flags) return;

  const gid = isOtherGroup && !givesGroup(made.dirfd) ? wantedGid : hasGid;
  const changesOwner = uid !== hasUid || gid !== hasGid;
  if (changesOwner) {
    const result = c.fchownat(fd, EMPTY, uid, gid, AT.EMPTY_PATH);
    // Every mount client names a group, so the owner's request for one that the process is not in is ignored.
    if (result < 0 && (uid !== hasUid || !isOwner || errno() !== Errno.EPERM)) {
      throw failure(errno(), `Change the owner of ${path()} to ${what.uid} (user ${uid}, group ${gid})`);
    }
  }
  if (type !== S.IFLNK) {
    if ((changesOwner || (hasMode & 0o7777) !== mode) && !tree.chmod(fd, mode)) {
      throw failure(errno(), `Set the mode of ${path()} to 0o${mode.toString(8)}`);
    }
    if (what.flags) writeFlags(fd, what.flags, path());
  }
  if (!statFd(fd)) throw failure(errno(), `Look at ${path()}`);
}

/** Whether new files get the directory's group, whatever their maker wants. */
function givesGroup(dirfd: number): boolean {
  return !statFd(dirfd) || (stat.mode & S.ISGID) !== 0;
}

/** The group that the maker wants for a new file, or undefined for what the kernel gives it. */
function groupOf(tree: HostTree, what: Creation, call: RequestContext): number | undefined {
  if (what.gid !== undefined) return tree.principals.gid(what.gid);
  if (call.user.standing === "owner") return undefined;
  for (const group of call.user.groups) return tree.principals.gid(group);
  return undefined;
}

/** Registers the new file, which `stat` holds. */
function settle(tree: HostTree, dir: Dentry, dirfd: number, name: string, flags: number): Dentry {
  const before = dir.children?.get(name);
  if (before !== undefined) tree.dentries.detach(before);
  tree.listings.drop(dir.inode.path);
  return tree.dentries.add(dir, name, tree.inodes.intern(dirfd, component(name), flags));
}

/** Removes a half-created file, unless another file has taken its name. */
function retract(dirfd: number, name: string, fd: number): void {
  if (!statFd(fd)) return;
  const { inoLow, inoHigh, dev, mode } = stat;
  if (!statAt(dirfd, component(name))) return;
  if (stat.inoLow !== inoLow || stat.inoHigh !== inoHigh || stat.dev !== dev) return;
  c.unlinkat(dirfd, component(name), (mode & S.IFMT) === S.IFDIR ? AT.REMOVEDIR : 0);
}

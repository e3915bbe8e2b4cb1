import { Errno, errnoOf, NineError, pathOfBytes, S } from "../../../9p/interface/mod.ts";
import { AT, c, errno, failure, OPEN, PATH_MAX, RENAME_NOREPLACE, SYS } from "../../../os/libc/mod.ts";
import { blocksToFreeApart } from "../last_close.ts";
import { component, EMPTY } from "../libc/cstring.ts";
import { stat, statAt, statFd } from "../libc/statx.ts";
import type { Dentry } from "../dentry.ts";
import type { HostTree } from "../tree.ts";

/**
 * The child of that name. A name whose file was replaced gets a new dentry; holders of the old one get ESTALE,
 * never the other file's bytes. A directory that another program has moved here keeps its place, and all
 * below it.
 */
export function walk(tree: HostTree, dir: Dentry, name: string): Dentry {
  const dirfd = tree.directory(dir);
  const problem = tree.problemAt(dir, name);
  if (problem) throw problem;
  const child = component(name);
  const known = dir.children?.get(name);
  if (!statAt(dirfd, child)) {
    const number = errno();
    if (known !== undefined && known.holds === 0 && number === Errno.ENOENT) tree.dentries.detach(known);
    throw failure(number, `Walk to ${tree.pathOf(dir, name)}`);
  }
  if (known !== undefined) {
    if (known.inode.isLastStat()) {
      known.inode.observe();
      tree.dentries.refresh(known);
      return known;
    }
    tree.descriptors.release(known);
    tree.dentries.detach(known);
  }
  const inode = tree.inodes.intern(dirfd, child);
  const former = inode.isDir ? tree.dentries.ofDirectory(inode) : undefined;
  if (former === undefined || !wasMoved(tree, former, dir)) return tree.dentries.add(dir, name, inode);
  tree.dentries.move(former, dir, name);
  return former;
}

/** Whether a directory that was found in `dir` has left its place. With a bind mount it is at both. */
function wasMoved(tree: HostTree, dentry: Dentry, dir: Dentry): boolean {
  for (let above = dir; !above.isRoot; above = above.parent) if (above === dentry) return false;
  try {
    tree.lookByName(dentry);
    return false;
  } catch (thrown) {
    return errnoOf(thrown) === Errno.ESTALE;
  }
}

/**
 * Removes the dentry. Its descriptor is opened before, and kept for those who hold the dentry (rule R39). Linux has no
 * way to unlink by descriptor: another program that replaces the file between the check and the call, some
 * microseconds, loses its new file.
 */
export function remove(tree: HostTree, dentry: Dentry): void {
  if (dentry.isRoot) throw new NineError("EBUSY", `${tree.folder} is the root and cannot be removed`);
  // Opening a descriptor now also checks it against the name.
  const isChecked = dentry.fd < 0 && !dentry.removed;
  const fd = tree.descriptors.of(dentry);
  const dirfd = isChecked ? tree.descriptors.of(dentry.parent) : tree.lookByName(dentry);
  if (c.unlinkat(dirfd, component(dentry.name), dentry.inode.isDir ? AT.REMOVEDIR : 0) < 0) {
    throw failure(errno(), `Remove ${tree.pathOf(dentry)}`);
  }
  tree.listings.drop(dentry.parent.inode.path);
  removed(tree, dentry, fd);
}

/** Moves the dentry to `name` in `dir`, replacing what is there as renameat2(2) does; the gap of `remove` is here too. */
export function rename(tree: HostTree, dentry: Dentry, dir: Dentry, name: string, noReplace: boolean): void {
  if (dentry.isRoot) throw new NineError("EBUSY", `${tree.folder} is the root and cannot be renamed`);
  const dirfd = tree.directory(dir);
  const sourceDirfd = tree.lookByName(dentry);
  const target = noReplace ? undefined : targetOf(tree, dentry, dir, dirfd, name);
  if (target === "itself") return;
  try {
    if (!renameat(sourceDirfd, dentry.name, dirfd, name, noReplace)) {
      throw failure(errno(), `Rename ${tree.pathOf(dentry)} to ${tree.pathOf(dir, name)}`);
    }
    tree.listings.drop(dentry.parent.inode.path);
    tree.listings.drop(dir.inode.path);
    const before = dir.children?.get(name);
    if (target?.place !== undefined) removed(tree, target.place, target.fd);
    else {
      if (target !== undefined) retireIfGone(tree, target.fd);
      if (before !== undefined) tree.dentries.detach(before);
    }
    tree.dentries.move(dentry, dir, name);
  } finally {
    if (target !== undefined && target.place === undefined) c.close(target.fd);
  }
}

/** Gives the file another name. */
export function link(tree: HostTree, dentry: Dentry, dir: Dentry, name: string): void {
  const dirfd = tree.directory(dir);
  if (!tree.link(tree.descriptors.of(dentry), dirfd, name)) {
    throw failure(errno(), `Link ${tree.pathOf(dentry)} to ${tree.pathOf(dir, name)}`);
  }
  tree.listings.drop(dir.inode.path);
  const before = dir.children?.get(name);
  if (before !== undefined) tree.dentries.detach(before);
}

const target = new Uint8Array(new ArrayBuffer(PATH_MAX));

export function readlink(tree: HostTree, dentry: Dentry): string {
  if (!dentry.inode.isSymlink) throw new NineError("EINVAL", `${tree.pathOf(dentry)} is not a symbolic link`);
  const size = c.readlinkat(tree.descriptors.of(dentry), EMPTY, target, target.length);
  if (size < 0) throw failure(errno(), `Read the link ${tree.pathOf(dentry)}`);
  const text = pathOfBytes(target.subarray(0, size));
  if (text !== undefined) return text;
  throw new NineError("ENAMETOOLONG", `The target of ${tree.pathOf(dentry)} has a name that 9P cannot write`);
}

/** The file that a rename will replace: its dentry, or else a descriptor to close. */
interface Target {
  place: Dentry | undefined;
  fd: number;
}

function targetOf(
  tree: HostTree,
  source: Dentry,
  dir: Dentry,
  dirfd: number,
  name: string,
): Target | "itself" | undefined {
  const problem = tree.problemAt(dir, name);
  if (problem) throw problem;
  const child = component(name);
  if (!statAt(dirfd, child)) return undefined;
  // rename(2) between two names of one file does nothing.
  if (source.inode.isLastStat()) return "itself";
  const dentry = dir.children?.get(name);
  if (dentry !== undefined && dentry.inode.isLastStat()) {
    return { place: dentry, fd: tree.descriptors.of(dentry) };
  }
  const fd = tree.descriptors.openat(dirfd, child, OPEN.PATH | OPEN.NOFOLLOW, 0);
  return fd < 0 ? undefined : { place: undefined, fd };
}

function renameat(
  dirfd: number,
  name: string,
  newDirfd: number,
  newName: string,
  noReplace: boolean,
): boolean {
  const from = component(name, 1);
  const to = component(newName);
  if (c.renameat2(SYS.renameat2, dirfd, from, newDirfd, to, noReplace ? RENAME_NOREPLACE : 0) === 0) {
    return true;
  }
  // Some filesystems do not know the flag. There, a name that appears in this very moment is replaced.
  if (!noReplace || errno() !== Errno.EINVAL || statAt(newDirfd, to)) return false;
  return c.renameat2(SYS.renameat2, dirfd, from, newDirfd, to, 0) === 0;
}

/** The dentry has lost its name through us. */
function removed(tree: HostTree, dentry: Dentry, fd: number): void {
  const isGone = retireIfGone(tree, fd);
  tree.descriptors.pin(dentry, isGone && dentry.inode.isRegular ? blocksToFreeApart(dentry.inode.device) : 0);
  dentry.removed = true;
  tree.dentries.detach(dentry);
}

/** Whether the file has no name any more. `stat` then shows it. */
function retireIfGone(tree: HostTree, fd: number): boolean {
  const isGone = statFd(fd) && (stat.nlink === 0 || (stat.mode & S.IFMT) === S.IFDIR);
  if (isGone) tree.inodes.retire();
  return isGone;
}

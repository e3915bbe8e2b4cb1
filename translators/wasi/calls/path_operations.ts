/** Creates, renames, links and removes files by their paths, for core modules and for components. */
import { S } from "../../../9p/interface/mod.ts";
import { checkWritable, isDirectory, isSymlink, type OpenDirectory } from "../descriptor.ts";
import { WasiError } from "../errno.ts";
import { now } from "../now.ts";
import { existing, isDots, type Last, resolve, type ResolvedPath, vacant } from "./resolve.ts";

/** WASI knows no permission bits; these are what a umask of 022 leaves. */
export const FILE_MODE: number = S.IFREG | 0o644;
const DIRECTORY_MODE = S.IFDIR | 0o755;
const SYMLINK_MODE = S.IFLNK | 0o777;

export function createDirectory(directory: OpenDirectory, path: string): void {
  make(directory, vacant(directory, path), DIRECTORY_MODE);
}

export function link(
  source: OpenDirectory,
  oldPath: string,
  last: Last,
  target: OpenDirectory,
  newPath: string,
): void {
  const { mount, node } = existing(source, oldPath, last);
  const { dir, name } = nameFor(vacant(target, newPath));
  if (isDirectory(mount, node)) throw new WasiError("PERM", "A directory has one name only");
  checkSame(source, target);
  const { server, call } = mount;
  if (!server.link) throw new WasiError("NOTSUP", "The file server has no links");
  now(server.link(node, dir, name, call));
}

export function removeDirectory(directory: OpenDirectory, path: string): void {
  const resolved = existing(directory, path, "entry");
  if (resolved.name === ".") throw new WasiError("INVAL", "A directory is removed by its name, not by .");
  if (resolved.name === "..") throw new WasiError("NOTEMPTY", "The directory above is not empty");
  if (!isDirectory(resolved.mount, resolved.node)) {
    throw new WasiError("NOTDIR", `${JSON.stringify(resolved.name)} is not a directory`);
  }
  remove(resolved);
}

export function unlinkFile(directory: OpenDirectory, path: string): void {
  const resolved = existing(directory, path, "entry");
  if (isDirectory(resolved.mount, resolved.node)) {
    throw new WasiError("ISDIR", `${JSON.stringify(resolved.name)} is a directory`);
  }
  remove(resolved);
}

export function rename(source: OpenDirectory, oldPath: string, target: OpenDirectory, newPath: string): void {
  const from = existing(source, oldPath, "entry");
  const onto = resolve(target, newPath, "entry");
  if (isDots(from) || isDots(onto)) throw new WasiError("BUSY", "Neither . nor .. can be renamed");
  if (onto.slash && !isDirectory(from.mount, from.node)) {
    throw new WasiError(
      "NOTDIR",
      `A slash behind ${JSON.stringify(onto.name)}, and no directory to go there`,
    );
  }
  checkSame(source, target);
  checkNotBelow(from, onto.dir);
  const { server, call } = from.mount;
  if (!server.rename) throw new WasiError("PERM", "The file server cannot rename files");
  now(server.rename(from.node, onto.dir, onto.name, false, call));
}

export function symlink(text: string, directory: OpenDirectory, path: string): void {
  if (text === "") throw new WasiError("NOENT", "A symlink needs a target");
  // Nothing could follow it: paths start from a directory.
  if (text.startsWith("/")) {
    throw new WasiError("NOTCAPABLE", `The target ${JSON.stringify(text)} is absolute`);
  }
  const resolved = nameFor(vacant(directory, path));
  make(directory, resolved, SYMLINK_MODE, text);
}

export function readlink(directory: OpenDirectory, path: string): string {
  const { mount, node } = existing(directory, path, "nofollow");
  const { server, call } = mount;
  if (!server.readlink || !isSymlink(mount, node)) {
    throw new WasiError("INVAL", "Only a symlink can be read so");
  }
  return now(server.readlink(node, call));
}

/** Anything but a regular file. */
function make(directory: OpenDirectory, { dir, name }: ResolvedPath, mode: number, target?: string): void {
  const { mount } = directory;
  checkWritable(mount);
  const { server, call } = mount;
  if (!server.make) throw new WasiError("PERM", "The file server cannot make files");
  now(server.make(dir, name, { mode, uid: call.user.name, target }, call));
}

/** Refuses a trailing slash on the new name of a non-directory. */
function nameFor(resolved: ResolvedPath): ResolvedPath {
  if (resolved.slash) {
    throw new WasiError("NOENT", `A slash behind ${JSON.stringify(resolved.name)}, which is not there`);
  }
  return resolved;
}

/** Both in one server, and both to be written to. */
function checkSame(source: OpenDirectory, target: OpenDirectory): void {
  if (source.mount.server !== target.mount.server) {
    throw new WasiError("XDEV", "The two names are in different file servers");
  }
  checkWritable(source.mount);
  checkWritable(target.mount);
}

function remove({ mount, node }: ResolvedPath): void {
  checkWritable(mount);
  const { server, call } = mount;
  if (!server.remove) throw new WasiError("PERM", "The file server cannot remove files");
  now(server.remove(node, call));
}

/** A directory must not go below itself: a file server relies on that. */
function checkNotBelow({ mount: { server }, node }: ResolvedPath, dir: unknown): void {
  for (let at = dir;;) {
    if (at === node) throw new WasiError("INVAL", "A directory cannot move below itself");
    const above = server.parent(at);
    if (above === at) return;
    at = above;
  }
}

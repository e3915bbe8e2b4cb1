import { type FileRights, isAcl } from "../../../../lib/rights/mod.ts";
import { c, errno, failure, OPEN, XATTR_LIST_MAX } from "../../../../os/libc/mod.ts";
import { Errno } from "../../../../os/mod.ts";
import { attribute, component, path as cPath, procfd, stat } from "../../../../servers/host/libc/mod.ts";
import type { Timestamp } from "../../../../9p/mod.ts";
import type { Disk } from "../disk/disk.ts";
import { LocalFile, opened } from "../disk/local_file.ts";
import { changedMeanwhile, split } from "../entry.ts";
import type { Entry } from "../types.ts";

export interface LocalRights extends FileRights {
  readonly entry: Entry;
  readonly mtime: Timestamp;
  readonly ctimeMs: number;
}

/** Each machine sets the excepted ones for its own files. */
const RECORDED = /^(trusted\.|security\.(?!(selinux|evm|ima)$))[^\ufffd]*$/;

const scratch = new Uint8Array(new ArrayBuffer(XATTR_LIST_MAX));
const decoder = new TextDecoder();

/** The rights of a file, directory or symlink. The empty path is the folder's top. */
export function readRights(disk: Disk, path: string): LocalRights {
  using file = openPath(disk, path);
  // The open has left the file's attributes in `stat`.
  const { mode, uid, gid } = stat;
  const mtime = { sec: stat.mtimeSec, nsec: stat.mtimeNsec };
  const ctimeMs = stat.ctimeSec * 1000 + stat.ctimeNsec / 1e6;
  const length = c.listxattr(procfd(file.fd), scratch, scratch.length);
  if (length < 0 && errno() !== Errno.EOPNOTSUPP) throw failure(errno(), `List the attributes of ${path}`);
  const names = length > 0 ? decoder.decode(scratch.subarray(0, length)).split("\0").sort() : [];
  const xattrs = new Map<string, Uint8Array>();
  for (const name of names.filter((name) => isAcl(name) || RECORDED.test(name))) {
    const value = readXattr(file, name);
    if (value) xattrs.set(name, value);
  }
  return { entry: file.entry, mode, uid, gid, xattrs, mtime, ctimeMs };
}

/** Opens a name of any type with O_PATH, which follows no symlink and needs no right to read. Throws ESTALE for a mount. */
export function openPath(disk: Disk, path: string): LocalFile {
  const [dir, name] = split(path);
  if (path !== "" && disk.isMountAt(disk.directory(dir), name)) throw changedMeanwhile(path);
  const flags = OPEN.PATH | OPEN.NOFOLLOW | OPEN.CLOEXEC;
  const fd = c.openat(disk.directory(dir), path === "" ? cPath(".") : component(name), flags, 0);
  return new LocalFile(opened(fd, `Open ${path}`), path);
}

export function readXattr({ fd, path }: LocalFile, name: string): Uint8Array | undefined {
  const length = c.getxattr(procfd(fd), attribute(name), scratch, scratch.length);
  if (length >= 0) return scratch.slice(0, length);
  if (errno() === Errno.ENODATA || errno() === Errno.EOPNOTSUPP) return undefined;
  throw failure(errno(), `Read ${name} of ${path}`);
}

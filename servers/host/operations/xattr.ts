import {
  answerSeek,
  bytesOfName,
  checkListable,
  Errno,
  formatIdentity,
  IDENTITY_XATTR,
  isRelayedFileSystem,
  machineIdentity,
  nameOfBytes,
  NineError,
  O,
  UPTIME_XATTR,
} from "../../../9p/interface/mod.ts";
import type { MaybePromise, RequestContext, Whence } from "../../../9p/mod.ts";
import { c, errno, failure, XATTR_LIST_MAX, XATTR_SIZE_MAX } from "../../../os/libc/mod.ts";
import { FLAGS_XATTR } from "../inodes/flags.ts";
import { attribute, procfd } from "../libc/cstring.ts";
import { stat } from "../libc/statx.ts";
import type { Dentry } from "../dentry.ts";
import type { HostTree } from "../tree.ts";

const SEEK_DATA = 3;
const SEEK_HOLE = 4;
const TRUSTED = "trusted.";
/** Attributes that this server computes or reserves. */
const OWN = [FLAGS_XATTR, IDENTITY_XATTR];
const buffer = new Uint8Array(new ArrayBuffer(Math.max(XATTR_SIZE_MAX, XATTR_LIST_MAX)));

/** The value of an extended attribute, at most 64 KiB. */
export function getxattr(
  tree: HostTree,
  dentry: Dentry,
  name: string,
  call: RequestContext,
): MaybePromise<Uint8Array> {
  if (name === IDENTITY_XATTR) return identity(tree, dentry, call);
  if (name === UPTIME_XATTR) return new TextEncoder().encode(`${Deno.osUptime()}`);
  const sought = dentry.inode.isRegular &&
    answerSeek(name, (whence, offset) => seek(tree, dentry, whence, offset));
  return sought || stored(tree, dentry, name, call);
}

function seek(tree: HostTree, dentry: Dentry, whence: Whence, offset: number): number | undefined {
  const fd = tree.openAnew(dentry, O.RDONLY);
  const found = Number(c.lseek(fd, BigInt(offset), whence === "data" ? SEEK_DATA : SEEK_HOLE));
  const number = errno();
  c.close(fd);
  if (found >= 0) return found;
  if (number !== Errno.ENXIO) throw failure(number, `Look for holes in ${tree.pathOf(dentry)}`);
}

/** A file on a mount of another node has the identity that this other node gives it. */
function identity(tree: HostTree, dentry: Dentry, call: RequestContext): MaybePromise<Uint8Array> {
  const { magic } = dentry.inode.device;
  if (isRelayedFileSystem(magic)) {
    try {
      return stored(tree, dentry, IDENTITY_XATTR, call);
    } catch { /* Most file systems know nothing of it. */ }
  }
  tree.look(dentry);
  const { inoLow, inoHigh, device } = stat;
  const inode = BigInt(inoHigh) << 32n | BigInt(inoLow);
  return machineIdentity({ device, magic, inode }).then((found) =>
    new TextEncoder().encode(formatIdentity(found))
  );
}

function stored(tree: HostTree, dentry: Dentry, name: string, call: RequestContext): Uint8Array {
  const what = `Read attribute ${name} of ${tree.pathOf(dentry)}`;
  if (name === FLAGS_XATTR) throw new NineError("ENODATA", `${what}: it is reserved for the server`);
  if (!isReadable(name, call)) throw new NineError("ENODATA", `${what}: hidden from ${call.user.name}`);
  const size = c.getxattr(procfd(tree.descriptors.of(dentry)), attribute(name), buffer, XATTR_SIZE_MAX);
  if (size < 0) throw failure(errno(), what);
  return buffer.slice(0, size);
}

/** The names of the extended attributes; none where the filesystem has no attributes. */
export function listxattr(tree: HostTree, dentry: Dentry, call: RequestContext): string[] {
  const size = c.listxattr(procfd(tree.descriptors.of(dentry)), buffer, XATTR_LIST_MAX);
  if (size < 0) {
    const number = errno();
    if (number === Errno.EOPNOTSUPP) return [];
    throw failure(number, `List the attributes of ${tree.pathOf(dentry)}`);
  }
  const names: string[] = [];
  // Each ends with NUL.
  for (let at = 0; at < size; at = buffer.indexOf(0, at) + 1) {
    const name = nameOfBytes(buffer.subarray(at, buffer.indexOf(0, at)));
    if (name === undefined) {
      throw new NineError(
        "ENAMETOOLONG",
        `An attribute of ${tree.pathOf(dentry)} has a name that 9P cannot write`,
      );
    }
    if (!OWN.includes(name) && isReadable(name, call)) names.push(name);
  }
  return names;
}

/**
 * Sets an extended attribute, or removes it where `value` is null. The kernel asks whether this process may set a name
 * outside `user.`; that is nobody's right but the owner's, as it may give a file capabilities.
 */
export function setxattr(
  tree: HostTree,
  dentry: Dentry,
  name: string,
  value: Uint8Array | null,
  flags: number,
  call: RequestContext,
): void {
  const what = `${value === null ? "Remove" : "Set"} attribute ${name} of ${tree.pathOf(dentry)}`;
  if (OWN.includes(name)) throw new NineError("EPERM", `${what}: it is reserved for the server`);
  if (call.user.standing !== "owner" && !name.startsWith("user.")) {
    throw new NineError("EPERM", `${what}: ${call.user.name} may only use names that begin with user.`);
  }
  if (value !== null && value.length > XATTR_SIZE_MAX) {
    throw new NineError("E2BIG", `${what}: ${value.length} bytes; at most ${XATTR_SIZE_MAX}`);
  }
  // XFS and tmpfs take more names than they can list.
  if (value !== null) checkListable(listxattr(tree, dentry, call), name);
  const path = procfd(tree.descriptors.of(dentry));
  const result = value === null
    ? c.removexattr(path, attribute(name))
    : c.setxattr(path, attribute(name), value as Uint8Array<ArrayBuffer>, value.length, flags);
  if (result < 0) throw failure(errno(), what);
}

/** trusted. attributes are for privileged processes: the node's may be one, its clients are not. */
function isReadable(name: string, call: RequestContext): boolean {
  if (call.user.standing === "owner") return true;
  // As the kernel sees it: the start of a long name may not be readable.
  return String.fromCharCode(...bytesOfName(name).subarray(0, TRUSTED.length)) !== TRUSTED;
}

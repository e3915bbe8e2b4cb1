import {
  ABSENT_XATTR,
  answerSeek,
  checkListable,
  CONTENT_XATTR,
  DISK_FREE_XATTR,
  Errno,
  type MaybePromise,
  NineError,
  OTHERS_CHANGE_XATTR,
  type RequestContext,
  UPTIME_XATTR,
  withoutStack,
} from "../../9p/mod.ts";
import { GUARD_XATTR, WRITING_XATTR } from "../../state/store/file_use.ts";
import { othersChange } from "./history/changes_since.ts";
import { historyBelow, historyOf, parseHistoryXattr } from "./history/history.ts";
import type { Inode } from "./tree/inode.ts";
import { MOMENTS_XATTR, momentsOf } from "./history/moments.ts";
import type { Dentry } from "./tree/dentry.ts";
import type { VolumeTree } from "./tree/tree.ts";
import { guardRename } from "./rename_guard.ts";

/** The prefix of the volume's own attributes: those that it computes, and those that its documents hold. */
const RESERVED = "lux9.";
/** Linux's file capabilities. */
const CAPABILITY = "security.capability";
const XATTR_CREATE = 1;
const XATTR_REPLACE = 2;
/** The limits in bytes of one name, of one value, and of all names and values of a file. */
const NAME_BYTES_MAX = 255;
const VALUE_BYTES_MAX = 64 * 1024;
const XATTRS_BYTES_MAX = 256 * 1024;

export function getxattr(
  tree: VolumeTree,
  dentry: Dentry,
  name: string,
  call: RequestContext,
): MaybePromise<Uint8Array> {
  if (name === MOMENTS_XATTR) return momentsOf(tree, dentry, call);
  if (name === UPTIME_XATTR) return new TextEncoder().encode(`${Deno.osUptime()}`);
  if (name === DISK_FREE_XATTR) return new TextEncoder().encode(`${tree.store.space().free}`);
  if (name.startsWith(GUARD_XATTR)) {
    guardRename(tree, dentry, name.slice(GUARD_XATTR.length));
    return new Uint8Array();
  }
  const asked = parseHistoryXattr(name);
  if (asked !== undefined) {
    const { before, path } = asked;
    if (path === undefined) return historyOf(tree, dentry, before, call);
    return historyBelow(tree, dentry, path, before, call);
  }
  const { contents } = dentry.inode;
  if (contents && name.startsWith(OTHERS_CHANGE_XATTR)) {
    const version = Number(name.slice(OTHERS_CHANGE_XATTR.length));
    return new TextEncoder().encode(othersChange(tree.store, dentry.inode, version));
  }
  if (name === CONTENT_XATTR && contents) {
    return new TextEncoder().encode(
      contents.changes > 0 ? "" : contents.settledContent(tree.store)?.toHex() ?? "00",
    );
  }
  if (name === WRITING_XATTR && tree.open.hasWriter(dentry.inode)) return new Uint8Array();
  if (name === ABSENT_XATTR && tree.store.hasAbsent) {
    if (!contents) return new Uint8Array();
    const content = contents.settledContent(tree.store);
    if (content && tree.store.lacks(content, 0, contents.size)) {
      return new TextEncoder().encode(tree.store.cache.isBounded ? "evicted" : "");
    }
  }
  const value =
    (contents && answerSeek(name, (whence, offset) => contents.seek(tree.store, whence, offset))) ??
      (isShown(name, call) ? find(tree, dentry.inode, name) : undefined);
  // This is the usual answer, so it must be cheap.
  if (!value) throw withoutStack(Errno.ENODATA, `No attribute ${JSON.stringify(name)}`);
  return value;
}

export function listxattr(tree: VolumeTree, inode: Inode, call: RequestContext): string[] {
  return namesOf(tree, inode).filter((name) => isShown(name, call));
}

/** `trusted.` attributes are for privileged processes, which here means the node's owner. */
function isShown(name: string, { user }: RequestContext): boolean {
  return user.standing === "owner" || !name.startsWith("trusted.");
}

function namesOf(tree: VolumeTree, inode: Inode): string[] {
  const names = new Set(tree.store.index.xattrNames(inode.ino));
  for (const [name, { value }] of inode.xattrs) {
    if (value === null) names.delete(name);
    else names.add(name);
  }
  return [...names];
}

export function setxattr(
  tree: VolumeTree,
  dentry: Dentry,
  name: string,
  value: Uint8Array | null,
  flags: number,
  { user }: RequestContext,
): void {
  const { inode } = dentry;
  const nameBytes = new TextEncoder().encode(name).byteLength;
  if (nameBytes === 0 || nameBytes > NAME_BYTES_MAX) {
    throw new NineError(
      "ERANGE",
      `An attribute with a name of ${nameBytes} bytes; allowed: 1 to ${NAME_BYTES_MAX}`,
    );
  }
  // xattr(7): on other types of file, the permission bits do not control writing.
  if (name.startsWith("user.") && !inode.contents && !inode.isDirectory) {
    throw new NineError(
      "EPERM",
      `${dentry.path} is neither a file nor a directory, which have user. attributes`,
    );
  }
  if (name.startsWith(RESERVED)) {
    throw new NineError(
      "EPERM",
      `Attribute ${JSON.stringify(name)}: names that begin with ${RESERVED} are reserved, use user.${name}`,
    );
  }
  const present = find(tree, inode, name) !== undefined;
  if (flags & XATTR_CREATE && present) {
    throw new NineError("EEXIST", `Attribute ${JSON.stringify(name)} is there`);
  }
  if ((flags & XATTR_REPLACE || value === null) && !present) {
    throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
  }
  if (value !== null) checkRoom(tree, inode, name, value);
  const now = tree.now();
  const { number } = tree.log("xattr", user.name, now, { ino: inode.ino, name, value });
  inode.xattrs.set(name, { value, number });
  if (name === CAPABILITY) inode.isCapable = value !== null;
  inode.ctime = now;
  tree.pend(number, dentry, { xattr: name });
}

/** Removes a file's capabilities before its contents or its owner change, as Linux does. */
export function dropCapability(tree: VolumeTree, dentry: Dentry, call: RequestContext): void {
  const { inode } = dentry;
  inode.isCapable ??= find(tree, inode, CAPABILITY) !== undefined;
  if (inode.isCapable) setxattr(tree, dentry, CAPABILITY, null, 0, call);
}

function checkRoom(tree: VolumeTree, inode: Inode, name: string, value: Uint8Array): void {
  if (value.byteLength > VALUE_BYTES_MAX) {
    throw new NineError(
      "E2BIG",
      `An attribute of ${value.byteLength} bytes; the limit is ${VALUE_BYTES_MAX}`,
    );
  }
  const names = namesOf(tree, inode);
  checkListable(names, name);
  let held = name.length + value.byteLength;
  for (const other of names) {
    if (other !== name) held += other.length + (find(tree, inode, other)?.byteLength ?? 0);
  }
  if (held > XATTRS_BYTES_MAX) {
    throw new NineError(
      "ENOSPC",
      `The file's attributes would have ${held} bytes, but at most ${XATTRS_BYTES_MAX} are allowed`,
    );
  }
}

function find(tree: VolumeTree, inode: Inode, name: string): Uint8Array | undefined {
  const pending = inode.xattrs.get(name);
  return pending === undefined ? tree.store.index.xattr(inode.ino, name) : pending.value ?? undefined;
}

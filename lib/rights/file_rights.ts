export interface FileRights {
  /** The file's type, and all twelve mode bits. With an ACL, the group's bits are its mask. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** The ACLs, and the attributes that begin with `security.` or `trusted.`. */
  readonly xattrs: ReadonlyMap<string, Uint8Array>;
}

type Access = Pick<FileRights, "mode" | "xattrs">;

export const ACCESS_ACL = "system.posix_acl_access";
export const DEFAULT_ACL = "system.posix_acl_default";
export const CAPABILITY = "security.capability";

const TYPE = 0o170000;
const DIRECTORY = 0o040000;
const SETID = 0o6000;
const SETGID = 0o2000;
/** The tags of an ACL's entries, from Linux's posix_acl.h. */
const Tag = { USER_OBJ: 0x01, USER: 0x02, GROUP_OBJ: 0x04, GROUP: 0x08, MASK: 0x10, OTHER: 0x20 } as const;
const ACL_VERSION = 2;
/** The id of an entry that names nobody. */
const NO_ID = 0xffff_ffff;

export function isAcl(name: string): boolean {
  return name === ACCESS_ACL || name === DEFAULT_ACL;
}

/** Whether running the file would give rights. A directory's setgid bit only passes on its group. */
export function isPrivileged({ mode, xattrs }: Access): boolean {
  return (mode & TYPE) !== DIRECTORY && ((mode & SETID) !== 0 || xattrs.has(CAPABILITY));
}

export function withoutPrivileges<T extends Access>(rights: T): T {
  if (!isPrivileged(rights)) return rights;
  const xattrs = new Map(rights.xattrs);
  xattrs.delete(CAPABILITY);
  return { ...rights, mode: rights.mode & ~SETID, xattrs };
}

/** Gives the group and the others only the access that both had: 660 becomes 600, and 664 becomes 644. */
export function modeForAnyGroup(mode: number): number {
  const shared = mode >> 3 & mode & 7;
  return mode & ~0o77 | shared << 3 | shared;
}

/** The rights for a file that cannot get its group. The users and groups that an ACL names keep their access. */
export function forOtherGroup({ mode, xattrs }: Access): Access {
  const narrowed = new Map(xattrs);
  for (const [name, acl] of xattrs) {
    if (!isAcl(name)) continue;
    const copy = acl.slice();
    const shared = sharedBy(acl, [Tag.GROUP_OBJ, Tag.GROUP, Tag.OTHER]);
    for (const at of permissionOffsets(acl, [Tag.GROUP_OBJ, Tag.OTHER])) copy[at] = shared;
    narrowed.set(name, copy);
  }
  const acl = narrowed.get(ACCESS_ACL);
  const safe = acl ? mode & (~7 | mode >> 3 & sharedBy(acl, [Tag.OTHER])) : modeForAnyGroup(mode);
  return { mode: safe & ~SETGID, xattrs: narrowed };
}

/** The mode for a file that cannot get its ACL. Those whom the ACL named then count as the group or as others. */
export function modeWithoutAcl(mode: number, acl: Uint8Array): number {
  const mask = mode >> 3 & 7;
  const named = [Tag.USER, Tag.GROUP];
  const group = mask & sharedBy(acl, [Tag.GROUP_OBJ, Tag.USER]);
  const others = permissionOffsets(acl, named).reduce((bits, at) => bits & acl[at] & mask, mode & 7);
  return mode & ~0o77 | group << 3 | others;
}

/**
 * The permissions of the ACL's entries that apply to a user who does not own the file. By acl(5), a single one of them must grant
 * all of a request.
 */
export function aclGrantsFor(
  acl: Uint8Array,
  { mode, gid }: Pick<FileRights, "mode" | "gid">,
  user: { readonly uid: number; readonly gids: readonly number[] },
): number[] {
  const view = new DataView(acl.buffer, acl.byteOffset, acl.length);
  const idAt = (at: number) => view.getUint32(at + 2, true);
  const own = permissionOffsets(acl, [Tag.USER]).filter((at) => idAt(at) === user.uid);
  const applying = own.length > 0 ? own : [
    ...user.gids.includes(gid) ? permissionOffsets(acl, [Tag.GROUP_OBJ]) : [],
    ...permissionOffsets(acl, [Tag.GROUP]).filter((at) => user.gids.includes(idAt(at))),
  ];
  return applying.length > 0 ? applying.map((at) => acl[at] & mode >> 3 & 7) : [mode & 7];
}

/**
 * The mode of a file with an ACL, after a copy without one has gone from the mode `before` to `after`. The mask and the others'
 * bits gain what the copy's have gained. If the copy's have lost any access, they are set as by chmod.
 */
export function modeWithMask(mode: number, before: number, after: number): number {
  const bitsOf = (users: number) => (before & ~after & users ? after : mode | after & ~before) & users;
  return after & ~0o77 | bitsOf(0o70) | bitsOf(0o07);
}

/** The mode that a file with these rights has while its copy without an ACL has `modeOfCopy`. */
export function modeAfterChange({ mode, xattrs }: Access, modeOfCopy: number): number {
  const acl = xattrs.get(ACCESS_ACL);
  return acl ? modeWithMask(mode, modeWithoutAcl(mode, acl), modeOfCopy) : modeOfCopy;
}

/**
 * The ACL that gives `uid` the owner's permissions, and everybody else the same as before. Undefined if every user has those
 * permissions anyway.
 */
export function aclForFormerOwner({ mode, xattrs }: Access, uid: number): Uint8Array | undefined {
  const owner = mode >> 6 & 7;
  const mask = mode >> 3 & 7;
  const others = mode & 7;
  const acl = xattrs.get(ACCESS_ACL);
  const entries: [tag: number, bits: number, id: number][] = acl ? [] : [[Tag.GROUP_OBJ, mask, NO_ID]];
  if (acl) {
    const view = new DataView(acl.buffer, acl.byteOffset, acl.length);
    for (const at of permissionOffsets(acl, [Tag.USER, Tag.GROUP_OBJ, Tag.GROUP])) {
      // The new mask may be wider, so each entry is cut to the old one.
      entries.push([acl[at - 2], acl[at] & mask, view.getUint32(at + 2, true)]);
    }
  }
  if (entries.reduce((shared, [, bits]) => shared & bits, owner & others) === owner) return undefined;
  const all = [
    ...entries.filter(([tag, , id]) => tag !== Tag.USER || id !== uid),
    [Tag.USER_OBJ, owner, NO_ID],
    [Tag.USER, owner, uid],
    [Tag.MASK, mask | owner, NO_ID],
    [Tag.OTHER, others, NO_ID],
  ].sort((a, b) => a[0] - b[0] || a[2] - b[2]);
  const result = new DataView(new ArrayBuffer(4 + 8 * all.length));
  result.setUint32(0, ACL_VERSION, true);
  for (const [i, [tag, bits, id]] of all.entries()) {
    result.setUint16(4 + 8 * i, tag, true);
    result.setUint16(6 + 8 * i, bits, true);
    result.setUint32(8 + 8 * i, id, true);
  }
  return new Uint8Array(result.buffer);
}

/** The permissions that all entries with these tags have. */
function sharedBy(acl: Uint8Array, tags: readonly number[]): number {
  return permissionOffsets(acl, tags).reduce((bits, at) => bits & acl[at], 7);
}

/** An ACL is `u32 version` and entries of `u16 tag, u16 permissions, u32 id`, little-endian (posix_acl_xattr.h). */
function permissionOffsets(acl: Uint8Array, tags: readonly number[]): number[] {
  const offsets: number[] = [];
  for (let at = 4; at + 8 <= acl.length; at += 8) if (tags.includes(acl[at])) offsets.push(at + 2);
  return offsets;
}

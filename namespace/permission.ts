/** Unix permission bits, path_resolution(7) and the pages it names: pure rules about one file and one user. */
import { type Attr, type Change, type Creation, NineError, primaryGroup, S, type User } from "../9p/mod.ts";

/** The kinds of access, as permission bits. */
export const Want = { READ: 4, WRITE: 2, EXEC: 1 } as const;

/** A file as the checks see it. */
export interface Owned extends Pick<Attr, "mode" | "uid" | "gid"> {
  /** If it has an ACL: the permissions of the entries that apply to the user who is checked. */
  readonly aclGrants?: readonly number[];
}

/**
 * Whether the bits give `user` all of `wanted`. Only the first class that fits counts: owner, group, others. An ACL can refuse what
 * the bits give, but adds nothing to them.
 */
export function permits(file: Owned, user: User, wanted: number): boolean {
  const shift = user.standing === "none" ? 0 : user.name === file.uid ? 6 : user.groups.has(file.gid) ? 3 : 0;
  const suffices = (bits: number) => (bits & wanted) === wanted;
  return suffices(file.mode >> shift) && (file.aclGrants?.some(suffices) ?? true);
}

/**
 * A new file as `user` may make it, as Linux's inode_init_owner() has it: a setgid directory gives its own
 * group, which is left to the file server; otherwise the requested group applies only if the user is in it.
 * For a group that the user is not in, no program becomes setgid.
 */
export function checkCreation(dir: Owned, user: User, what: Creation): Creation {
  const { gid: wanted, ...rest } = what;
  const inherits = (dir.mode & S.ISGID) !== 0;
  const keeps = !inherits && wanted !== undefined && user.groups.has(wanted);
  const group = inherits ? dir.gid : keeps ? wanted : primaryGroup(user);
  const setgid = S.ISGID | 0o010;
  const drops = (what.mode & S.IFMT) !== S.IFDIR && (what.mode & setgid) === setgid &&
    !user.groups.has(group);
  return {
    ...rest,
    ...(keeps ? { gid: wanted } : {}),
    mode: drops ? what.mode & ~S.ISGID : what.mode,
  };
}

/** mknod(2): a device number reaches the host's hardware, so only the owner may create devices. */
export function checkType(user: User, { mode }: Creation): void {
  const type = mode & S.IFMT;
  if ((type === S.IFCHR || type === S.IFBLK) && user.standing !== "owner") {
    throw new NineError("EPERM", `Only the node's owner may make devices, not ${user.name}`);
  }
}

/**
 * Checks a hard link as Linux does with `fs.protected_hardlinks`: the user must own the file or be able to
 * read and write it. Otherwise anyone could keep a setuid file alive after its owner removed or replaced it.
 */
export function checkLink(file: Owned, user: User): void {
  const setgid = S.ISGID | 0o010;
  const isSafe = (file.mode & S.IFMT) === S.IFREG && (file.mode & S.ISUID) === 0 &&
    (file.mode & setgid) !== setgid;
  if (user.name === file.uid || (isSafe && permits(file, user, Want.READ | Want.WRITE))) return;
  throw new NineError(
    "EPERM",
    `${user.name} may link only to own files, and to regular files without setuid and setgid that are readable and writable: ` +
      `this one has mode 0${file.mode.toString(8)}, owner ${file.uid} and group ${file.gid}`,
  );
}

/** In a sticky directory only the owner of the file or of the directory takes a name away. */
export function checkSticky(dir: Owned, file: Owned, user: User): void {
  if (dir.mode & S.ISVTX && user.name !== file.uid && user.name !== dir.uid) {
    throw new NineError(
      "EPERM",
      `The directory is sticky: only ${file.uid} and ${dir.uid} may do this, not ${user.name}`,
    );
  }
}

/** A change that a policy allows: as if the file were the user's, but no program of another user becomes setuid or setgid. */
export function checkGrantedChange(file: Owned, user: User, change: Change): Change {
  const isProgram = (file.mode & S.IFMT) !== S.IFDIR;
  if (isProgram && user.name !== file.uid && (change.mode ?? 0) & (S.ISUID | S.ISGID)) {
    throw new NineError("EPERM", `Only ${file.uid}, who owns the file, may make it setuid or setgid`);
  }
  return checkChange(file, { name: file.uid, groups: user.groups, standing: "claimed" }, change, true);
}

/**
 * Whether `user` may make this change: chmod(2), chown(2), utimensat(2), truncate(2). `mayWrite` says whether the fid is
 * open for writing. Returns the change as it must be made: chmod drops setgid for a group that the user is not in.
 */
export function checkChange(file: Owned, user: User, change: Change, mayWrite: boolean): Change {
  const owns = user.standing === "claimed" && user.name === file.uid;
  const writes = mayWrite || permits(file, user, Want.WRITE);
  const only = (what: string) => new NineError("EPERM", `Only ${file.uid}, who owns the file, may ${what}`);
  if ((change.mode !== undefined || change.flags !== undefined) && !owns) throw only("change its mode");
  if (change.uid !== undefined && (change.uid !== file.uid || !owns)) {
    throw new NineError("EPERM", "Only the node's owner may change the owner of files");
  }
  if (change.gid !== undefined && (!owns || !(user.groups.has(change.gid) || change.gid === file.gid))) {
    throw new NineError("EPERM", `${user.name} may not give the file to group ${change.gid}`);
  }
  if (change.size !== undefined && !writes) {
    throw new NineError("EACCES", `${user.name} may not write the file`);
  }
  for (const time of [change.atime, change.mtime]) {
    if (time === undefined || owns) continue;
    if (time !== "now") throw only("set its times");
    if (!writes) {
      throw new NineError("EACCES", `${user.name} may not write the file, and so may not change its times`);
    }
  }
  const group = change.gid ?? file.gid;
  const dropsSetgid = change.mode !== undefined && change.mode & S.ISGID &&
    (file.mode & S.IFMT) !== S.IFDIR &&
    !user.groups.has(group);
  return dropsSetgid ? { ...change, mode: change.mode! & ~S.ISGID } : change;
}

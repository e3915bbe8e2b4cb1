import {
  type Attr,
  type Change,
  type Creation,
  type ErrnoName,
  IDENTITY_XATTR,
  NineError,
  NOBODY,
  primaryGroup,
  type Principals,
  type RequestContext,
  S,
  type User,
} from "../../../9p/mod.ts";

/**
 * Maps ownership for another node: the owner's files are shown as its own, and the files that it creates belong to the
 * owner. The owner's primary group is shown as its own too, and other groups keep their numbers. It cannot give a file away, and
 * setuid and setgid are dropped from the modes that it sets.
 */
export class AsOwner {
  constructor(readonly owner: User, readonly principals: Principals) {}

  show(attr: Attr, { user }: RequestContext): Attr {
    if (attr.uid === this.owner.name) attr.uid = user.name;
    if (attr.gid === primaryGroup(this.owner)) attr.gid = user.name;
    return attr;
  }

  creation({ gid: _, ...what }: Creation): Creation {
    const mode = withoutSetid(what.mode, (what.mode & S.IFMT) === S.IFDIR);
    return { ...what, mode, uid: this.owner.name, gid: primaryGroup(this.owner) };
  }

  /** Drops a uid that changes nothing, and refuses any other. A new group is checked as the owner's would be, by the file's server. */
  change({ uid, gid, ...rest }: Change, isDirectory: boolean, { user }: RequestContext): Change {
    const { principals } = this;
    const isOwn = uid === undefined || principals.uid(uid) === principals.uid(user.name);
    if (!isOwn) throw new NineError("EPERM", `${user.name} may not change the owner of files`);
    if (rest.mode !== undefined) rest.mode = withoutSetid(rest.mode, isDirectory);
    if (gid === undefined) return rest;
    return { ...rest, gid: principals.gid(gid) === NOBODY ? primaryGroup(this.owner) : gid };
  }

  /** Attributes outside `user.` have meaning for the machine, such as the capabilities of programs. */
  checkAttribute(name: string, errno: ErrnoName, { user }: RequestContext): void {
    if (name.startsWith("user.") || name === IDENTITY_XATTR) return;
    throw new NineError(
      errno,
      `The attribute ${JSON.stringify(name)}: ${user.name} may use those in user.* only`,
    );
  }

  attributes(names: readonly string[]): string[] {
    return names.filter((name) => name.startsWith("user."));
  }
}

/** chmod(2) too drops a setgid that is not allowed. After a refusal, `sed -i` would leave its new file at mode 600. */
function withoutSetid(mode: number, isDirectory: boolean): number {
  return mode & ~(isDirectory ? S.ISUID : S.ISUID | S.ISGID);
}

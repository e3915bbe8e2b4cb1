import { type Attr, NOBODY, type Principal, type Principals } from "../../9p/mod.ts";

/** Accounts below this are the system's (`UID_MIN` in login.defs(5)). */
const UID_MIN = 1000;

/**
 * The numbers that owners have in a mount. Users and groups that this machine does not know appear as the
 * mount's owner, as with sshfs's `idmap=user`: the kernel would otherwise forbid that user to write to their
 * own files from another machine.
 */
export class Owners {
  constructor(
    readonly principals: Principals,
    /**
     * Whom the mount is for. `ownsNode`: the node lets this user do everything. Then files of root and of system accounts appear as
     * the user's too: servers run as those, and what they share is no business of this machine's root.
     * `checkedGroups`: the user's groups, if the kernel checks permissions in a mount that is for this user alone.
     */
    readonly own: {
      readonly uid: number;
      readonly gid: number;
      readonly ownsNode?: boolean;
      readonly checkedGroups?: readonly number[];
    },
    /** The names that this machine knows, where `principals` has more. */
    readonly machine: Principals = principals,
  ) {}

  uid(user: Principal): number {
    const uid = this.principals.uid(user);
    return this.#isStranger(this.machine.user(uid), uid, UID_MIN) ? this.own.uid : uid;
  }

  gid(group: Principal): number {
    const gid = this.principals.gid(group);
    // People belong to system groups, but not to root's.
    return this.#isStranger(this.machine.group(gid), gid, 1) ? this.own.gid : gid;
  }

  /**
   * The numbers for a file that may be another node's. Even an unknown group keeps its number, since programs such as `sed -i`
   * give that number to the file's successor. If the kernel would deny the group's rights because the user is not in that group
   * here, the file appears as the user's own, and the other node decides.
   */
  ofDistant({ uid, gid: group, mode }: Attr): { uid: number; gid: number } {
    const { own } = this;
    const number = this.principals.gid(group);
    const gid = number === NOBODY ? this.gid(group) : number;
    const isOutsider = own.uid !== 0 && gid !== own.gid && own.checkedGroups?.includes(gid) === false;
    const favoursGroup = (mode >> 3 & ~mode & 0o7) !== 0;
    return { uid: isOutsider && favoursGroup ? own.uid : this.uid(uid), gid };
  }

  /** Root may write anyway, and a file of the user `nobody` must not appear as root's. */
  #isStranger(name: Principal, number: number, systemBelow: number): boolean {
    const { uid, ownsNode = false } = this.own;
    return uid !== 0 && (number === NOBODY || /^[ug]id:/.test(name) || ownsNode && number < systemBelow);
  }
}

import { NOBODY, type Principal, type Principals } from "../../9p/mod.ts";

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
     */
    readonly own: { readonly uid: number; readonly gid: number; readonly ownsNode?: boolean },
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

  /** Root may write anyway, and a file of the user `nobody` must not appear as root's. */
  #isStranger(name: Principal, number: number, systemBelow: number): boolean {
    const { uid, ownsNode = false } = this.own;
    return uid !== 0 && (number === NOBODY || /^[ug]id:/.test(name) || ownsNode && number < systemBelow);
  }
}

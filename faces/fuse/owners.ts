import { NOBODY, type Principal, type Principals } from "../../9p/mod.ts";

/**
 * The numbers that owners have in a mount. Users and groups that this machine does not know appear as the mount's owner,
 * as with sshfs's `idmap=user`: the kernel would else forbid him to write to his own files from another machine.
 */
export class Owners {
  constructor(
    readonly principals: Principals,
    /** Whom the mount is for. */
    readonly own: { readonly uid: number; readonly gid: number },
    /** The names that this machine knows, where `principals` has more. */
    readonly machine: Principals = principals,
  ) {}

  uid(user: Principal): number {
    const uid = this.principals.uid(user);
    return this.#isStranger(this.machine.user(uid), uid) ? this.own.uid : uid;
  }

  gid(group: Principal): number {
    const gid = this.principals.gid(group);
    return this.#isStranger(this.machine.group(gid), gid) ? this.own.gid : gid;
  }

  /** Root may write anyway, and nobody's file must not pass for root's. */
  #isStranger(name: Principal, number: number): boolean {
    return this.own.uid !== 0 && (number === NOBODY || /^[ug]id:/.test(name));
  }
}

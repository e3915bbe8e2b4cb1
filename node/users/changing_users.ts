import { NONUNAME } from "../../9p/client_only.ts";
import type { Principal, Principals, User } from "../../9p/mod.ts";
import type { AuthMode, Users } from "./users.ts";

/** The users of a running node. `principals`, `owner` and the groups of attached sessions follow each change. */
export class ChangingUsers implements Users {
  readonly principals: Principals;
  readonly owner: User;
  #current: Users;
  /** The sets that sessions hold. Only users with an entry are here, since a client may claim any name. */
  readonly #groups = new Map<Principal, Set<Principal>>();

  constructor(first: Users) {
    this.#current = first;
    this.principals = first.principals;
    this.owner = first.owner;
  }

  identify(authMode: AuthMode, uname: string, nUname: number): User {
    const user = this.#current.identify(authMode, uname, nUname);
    const { name, standing } = user;
    if (standing === "owner") return this.owner;
    if (standing === "none" || name.startsWith("uid:")) return user;
    if (this.principals.user(this.principals.uid(name)) !== name) return user;
    return { ...user, groups: this.#groups.getOrInsertComputed(name, () => new Set(user.groups)) };
  }

  /** Every service has made its files with the owner's name and first group, so these two cannot change. */
  canBecome({ owner }: Users): boolean {
    return owner.name === this.owner.name && [...owner.groups][0] === [...this.owner.groups][0];
  }

  become(next: Users): void {
    this.#current = next;
    this.principals.replaceBy(next.principals);
    refill(this.owner.groups as Set<Principal>, next.owner.groups);
    for (const [name, groups] of this.#groups) refill(groups, next.identify("trust", name, NONUNAME).groups);
  }
}

function refill(set: Set<Principal>, values: Iterable<Principal>): void {
  set.clear();
  for (const value of values) set.add(value);
}

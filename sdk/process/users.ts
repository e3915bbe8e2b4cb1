import { NOBODY, NONUNAME, Principals, type User } from "../../9p/mod.ts";
import type { Load } from "../control/mod.ts";
import { OWNER } from "../files/mod.ts";

/** The users for whom the node attaches. It is believed: its guard has decided before a request comes here. */
export class Users {
  /** Learns each user's number, so that a file that has the user's name as its owner does not belong to nobody. */
  readonly principals = new Principals();
  readonly #owner: Load["owner"];
  readonly #uids: Map<string, number>;

  constructor(owner: Load["owner"]) {
    this.#owner = owner;
    this.#uids = new Map([[owner.name, owner.uid], [OWNER, owner.uid]]);
    this.#publish();
  }

  identify(name: string, uid: number): User {
    if (name === this.#owner.name) return { name, groups: new Set([this.#owner.group]), standing: "owner" };
    if (uid !== NONUNAME && uid !== NOBODY && !this.#uids.has(name)) {
      this.#uids.set(name, uid);
      this.#publish();
    }
    return { name, groups: new Set(), standing: "claimed" };
  }

  #publish(): void {
    const { group, gid } = this.#owner;
    this.principals.replaceBy(new Principals(this.#uids, [[group, gid], [OWNER, gid]]));
  }
}

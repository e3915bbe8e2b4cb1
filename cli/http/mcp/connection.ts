import { reasonOf, Tree } from "../../../9p/mod.ts";
import type { Grant } from "../../../faces/access/mod.ts";
import { Files } from "../../../faces/client/files/mod.ts";
import { readConfig } from "../../../node/config/mod.ts";
import { delegatedUname, loadUsers, type Users } from "../../../node/users/mod.ts";
import { Exit } from "../../base/exit.ts";
import { addressOf, connectToNode, joinBorrows } from "../../base/connect.ts";

const ANSWER_MS_MAX = 10_000;

/** A node's tree as one user within scopes. An agent runs for days, so it connects again after the node has restarted. */
export class Connection implements AsyncDisposable {
  readonly #users: Users;
  #last: Promise<Files | undefined> = Promise.resolve(undefined);

  constructor(readonly home: string, readonly grant: Grant) {
    this.#users = loadUsers(readConfig(home));
  }

  get owner(): string {
    return this.#users.owner.name;
  }

  /** Exit code 3 if the node does not run. */
  files(): Promise<Files> {
    const next = this.#last.then((files) => files && !files.tree.client.end ? files : this.#dial());
    this.#last = next.catch(() => undefined);
    return next;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await (await this.#last)?.tree[Symbol.asyncDispose]();
  }

  async #dial(): Promise<Files> {
    const { user, scopes } = this.grant;
    const tree = await Tree.dial(addressOf({ home: this.home }), {
      uname: delegatedUname({ user: user === this.owner ? undefined : user, scopes }),
      principals: this.#users.principals,
      sendsBytes: false,
      signal: AbortSignal.timeout(ANSWER_MS_MAX),
    }).catch((thrown) => {
      throw new Exit("unreachable", reasonOf(thrown));
    });
    // The tree of a grant may lack the node's status, and an old node would ignore its scopes.
    await (await connectToNode({ home: this.home }))[Symbol.asyncDispose]();
    await joinBorrows(tree, AbortSignal.timeout(ANSWER_MS_MAX));
    return new Files(tree);
  }
}

import {
  type Attr,
  Errno,
  errnoOf,
  type MaybePromise,
  NineError,
  O,
  Qt,
  type RequestContext,
  then,
} from "../9p/mod.ts";
import { isWithin } from "../os/mod.ts";
import { Access, accessAt } from "../policies/mod.ts";
import type { Guard } from "./guard.ts";
import { passing } from "./members.ts";
import type { Node } from "./node.ts";
import type { MountTree } from "./tree.ts";

/**
 * Decides whether a user could find a file by listing folders from `top` down, and then read it. It opens nothing, so it waits
 * for no borrow. It keeps the folders that it has walked to, and serves one request.
 */
export class ReadCheck {
  readonly #nodes = new Map<string, Promise<Node>>();

  /** `guard` has no auditor: the user has not asked for the files that it refuses. */
  constructor(
    readonly tree: MountTree,
    readonly guard: Guard,
    readonly getattr: (node: Node) => MaybePromise<Attr>,
    readonly top: string,
    readonly call: RequestContext,
  ) {}

  /** Throws if the user cannot walk to `top`. */
  async isFolder(): Promise<boolean> {
    const { scopes, name } = this.call.user;
    if (scopes && accessAt(scopes, this.top) < Access.PASS) {
      throw new NineError("EACCES", `${name} may not read ${this.top}: no scope of the token allows it`);
    }
    const top = await this.#folder(this.top).catch((thrown) => {
      throw errnoOf(thrown) === Errno.ENOENT ? new NineError("ENOENT", `${this.top} does not exist`) : thrown;
    });
    return ((await this.getattr(top)).qid.type & Qt.DIR) !== 0;
  }

  /** The attributes of a file that the user may read. */
  async attr(path: string): Promise<Attr | "refused" | "gone"> {
    const { call, guard, tree } = this;
    const { scopes } = call.user;
    if (path === this.top || !isWithin(path, this.top)) return "refused";
    if (scopes && accessAt(scopes, path) < Access.READ) return "refused";
    try {
      const node = await this.#walk(path);
      await passing(tree.members(node), (member) => guard.open(member, O.RDONLY, call));
      return await this.getattr(node);
    } catch (thrown) {
      const errno = errnoOf(thrown);
      return errno === Errno.ENOENT || errno === Errno.ENOTDIR ? "gone" : "refused";
    }
  }

  #folder(path: string): Promise<Node> {
    return path === "/"
      ? Promise.resolve(this.tree.root.node)
      : this.#nodes.getOrInsertComputed(path, () => this.#walk(path));
  }

  async #walk(path: string): Promise<Node> {
    const { call, guard, tree } = this;
    const at = path.lastIndexOf("/");
    const above = path.slice(0, at) || "/";
    const dir = await this.#folder(above);
    const backing = tree.backing(dir, undefined);
    if (backing && !(backing.mount.server.qid(backing.inner).type & Qt.DIR)) {
      throw new NineError("ENOTDIR", `${above} is not a folder`);
    }
    const mustList = isWithin(above, this.top);
    return await tree.walk(
      dir,
      path.slice(at + 1),
      call,
      (member) =>
        then(guard.walk(member, call), () => mustList ? guard.open(member, O.RDONLY, call) : undefined),
    );
  }
}

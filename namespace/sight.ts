import {
  type Attr,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  type RequestContext,
  then,
  type User,
} from "../9p/mod.ts";
import { Guard } from "./guard.ts";
import { passing } from "./members.ts";
import type { Node } from "./node.ts";
import type { Positions } from "./positions.ts";
import type { MountTree } from "./tree.ts";

/** Directories further down are not looked at. */
const DEPTH_MAX = 64;
/** How long an answer is cached, unless permissions change through the node. */
const HOLDS_MS = 10;
/** Directories whose answers are kept. */
const KEPT_MAX = 256;
const NEVER = new AbortController().signal;

/**
 * Decides synchronously whether a user could walk to a directory and list it. If a server's getattr is
 * asynchronous, the answer is no, and that server is not asked again.
 */
export class Sight {
  readonly #guard: Guard;
  readonly #slow = new WeakSet<FileServer<object>>();
  readonly #attrs = new Map<Node, Attr>();
  readonly #answers = new Map<Node, Map<User, boolean>>();
  #since = 0;

  constructor(readonly tree: MountTree, positions: Positions) {
    this.#guard = new Guard({
      getattr: (node) => this.#attr(node),
      aclGrants: (node, attr, call) => atOnce(tree.aclGrants(node, attr, call)),
      holder: (node) => tree.holder(node),
      path: (node, name) => tree.path(node, name),
      members: (node) => tree.members(node),
      exportable: (member) => tree.exportable(member),
    }, positions);
  }

  /** Permissions may have changed. */
  forget(): void {
    this.#attrs.clear();
    this.#answers.clear();
  }

  /** Whether `user` may see the names in the directory: of a member its own, else those of any member. */
  lists(dir: Node, user: User): boolean {
    if (user.standing === "owner") return true;
    const now = performance.now();
    if (now - this.#since > HOLDS_MS || Math.max(this.#attrs.size, this.#answers.size) > KEPT_MAX) {
      this.forget();
      this.#since = now;
    }
    const answers = this.#answers.getOrInsertComputed(dir, () => new Map());
    return answers.getOrInsertComputed(user, () => this.#decide(dir, user));
  }

  /** Whether `user` may hear of changes to that name in the directory. */
  shows(dir: Node, name: string, user: User): boolean {
    return this.lists(dir, user) && !this.isDenied(dir, name, user);
  }

  /** Whether a written rule forbids reading that name. It is not audited, since the user has not asked for the file. */
  isDenied(dir: Node, name: string, user: User): boolean {
    try {
      this.#guard.checkRules(dir, "read", { user, signal: NEVER }, name);
      return false;
    } catch {
      return true;
    }
  }

  #decide(dir: Node, user: User): boolean {
    const call: RequestContext = { user, signal: NEVER };
    try {
      // These calls are synchronous: the guard's queries throw instead of returning a promise.
      passing(this.tree.members(dir), (member) => {
        this.#guard.open(member, O.RDONLY, call);
        this.#openOnDisk(member, call);
      });
      let node = dir;
      for (let depth = 0; depth < DEPTH_MAX; depth++) {
        passing(this.tree.members(node), (member) => this.#guard.walk(member, call));
        const above = this.tree.holder(node);
        if (above === node) return true;
        node = above;
      }
      return false;
    } catch {
      // A check that fails or would have to wait hides the event.
      return false;
    }
  }

  /** In a served folder the kernel may refuse the node's process, whatever the policies allow. Only such a source has `watch`. */
  #openOnDisk(member: Node, call: RequestContext): void {
    const backing = this.tree.backing(member, undefined);
    if (!backing?.mount.source.watch) return;
    const { mount: { server }, inner } = backing;
    atOnce(then(server.open!(inner, O.RDONLY, call), (handle) => server.close?.(inner, handle, call)));
  }

  #attr(node: Node): Attr {
    const known = this.#attrs.get(node);
    if (known) return known;
    const server = this.tree.backing(node, undefined)?.mount.server;
    if (server && this.#slow.has(server)) throw notNow();
    const attr = this.tree.getattr(node, undefined, { user: OWNER, signal: NEVER });
    if (attr instanceof Promise) {
      attr.catch(() => {});
      this.#slow.add(server!);
      throw notNow();
    }
    this.#attrs.set(node, attr);
    return attr;
  }
}

/** Attributes are looked at on the node's own behalf. */
const OWNER: User = { name: "owner", groups: new Set(), standing: "owner" };

function atOnce<T>(answer: MaybePromise<T>): T {
  if (!(answer instanceof Promise)) return answer;
  answer.catch(() => {});
  throw notNow();
}

function notNow(): NineError {
  return new NineError("EAGAIN", "The file server does not say at once who may see its files");
}

import {
  type Attr,
  type CachingContext,
  canWrite,
  type ForwardingContext,
  NineError,
  O,
  plainAttr,
  type RequestContext,
  S,
  then,
  type User,
} from "../../9p/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { type Allow, grantedPaths, principalOf } from "../../node/config/mod.ts";
import { isDirectOwner } from "../../node/users/mod.ts";
import type { Server, ServiceContext } from "../../node/service/declaration.ts";

/** A request that may wait, or an open file, of a user whose grant can be withdrawn. */
interface Use {
  readonly user: User;
  readonly writes: boolean;
  end(): void;
}

const NEVER = new AbortController().signal;

/**
 * Keeps everybody but the owner out of a part of the machine, such as `/net`, unless it was granted to them by name. It holds
 * wherever the part is bound, and whatever the permission bits and the policies allow.
 */
export class GrantGate {
  readonly server: Server;
  readonly #path: string;
  readonly #node: Pick<ServiceContext, "config" | "owned" | "policies">;
  readonly #waiting = new Set<Use>();
  readonly #open = new Map<unknown, Use>();
  /** Open files that a withdrawal has closed. They stay closed if the grant comes back. */
  readonly #ended = new WeakSet<object>();
  #rights: { readonly of: Allow | undefined; readonly writes: Map<string, boolean> } | undefined;

  /** The handles of `inner` must be objects. */
  constructor(inner: Server, path: string, node: Pick<ServiceContext, "config" | "owned" | "policies">) {
    this.#path = path;
    this.#node = node;
    this.server = this.#guarded(inner as Required<Server>);
  }

  /** Call it when `allow` has changed. It ends the requests and closes the files of users who have lost their grant. */
  review(): void {
    for (const use of [...this.#waiting, ...this.#open.values()]) {
      if (!this.#admits(use.user, use.writes)) use.end();
    }
  }

  #guarded(inner: Required<Server>): Server {
    /** The call is the last argument of each of these functions. */
    const checked = <A extends unknown[], R>(writes: boolean, act: (...args: A) => R) => (...args: A) => {
      this.#check((args.at(-1) as RequestContext).user, writes, args[1]);
      return act(...args);
    };
    /** The guard judges local users by permission bits, so they get the owner's. */
    const shown = (attr: Attr, { user }: RequestContext) =>
      user.standing === "owner" || user.exports ? attr : { ...attr, uid: user.name };
    const opened = (node: object, handle: unknown, writes: boolean, { user }: RequestContext) => {
      if (isDirectOwner(user)) return;
      const end = () => {
        this.#open.delete(handle);
        this.#ended.add(handle as object);
        Promise.resolve(inner.close(node, handle, { user, signal: NEVER, dropped: true })).catch(() => {});
      };
      this.#open.set(handle, { user, writes, end });
      if (!this.#admits(user, writes)) end();
    };
    return {
      ...inner,
      walk: checked(false, inner.walk),
      getattr: (node, handle, call) => {
        if (inner.parent(node) === node && !this.#admits(call.user, false)) {
          // A listing of the folder above must neither fail nor start the server.
          return plainAttr(inner.qid(node), S.IFDIR | 0o700, this.#node.owned.uid, this.#node.owned.gid);
        }
        this.#check(call.user, false, handle);
        return then(inner.getattr(node, handle, call), (attr) => shown(attr, call));
      },
      open: (node, flags, call) => {
        const writes = canWrite(flags) || (flags & O.TRUNC) !== 0;
        return this.#wait(call, writes, undefined, async (own) => {
          const handle = await inner.open(node, flags, own);
          opened(node, handle, writes, call);
          return handle;
        });
      },
      create: (dir, name, what, flags, call) =>
        this.#wait(call, true, undefined, async (own) => {
          const created = await inner.create(dir, name, what, flags, own);
          opened(created.node, created.handle, true, call);
          return created;
        }),
      close: (node, handle, call) => {
        this.#open.delete(handle);
        if (!this.#ended.has(handle as object)) return inner.close(node, handle, call);
      },
      read: (node, handle, offset, into, call) =>
        this.#wait(call, false, handle, (own) => inner.read(node, handle, offset, into, own)),
      write: (node, handle, offset, data, call) =>
        this.#wait(call, true, handle, (own) => inner.write(node, handle, offset, data, own)),
      list: checked(false, inner.list),
      readlink: checked(false, inner.readlink),
      getxattr: checked(false, inner.getxattr),
      listxattr: checked(false, inner.listxattr),
      fsync: checked(false, inner.fsync),
      statfs: checked(false, inner.statfs),
      setattr: checked(true, inner.setattr),
      setxattr: checked(true, inner.setxattr),
      make: checked(true, inner.make),
      remove: checked(true, inner.remove),
      rename: checked(true, inner.rename),
      link: checked(true, inner.link),
    };
  }

  /** Runs a request that may wait without end, under a signal that a withdrawal aborts too. */
  #wait<R>(call: RequestContext, writes: boolean, handle: unknown, request: (call: RequestContext) => R): R {
    const { user, signal } = call;
    if (isDirectOwner(user)) return request(call);
    this.#check(user, writes, handle);
    const aborter = new AbortController();
    const result = request(new CallUnder(aborter.signal, call) as RequestContext);
    if (!(result instanceof Promise)) return result;
    const use = { user, writes, end: () => aborter.abort() };
    this.#waiting.add(use);
    if (signal.aborted) use.end();
    else signal.addEventListener("abort", use.end);
    return result.catch((thrown) => {
      this.#check(user, writes, handle);
      throw thrown;
    }).finally(() => {
      this.#waiting.delete(use);
      signal.removeEventListener("abort", use.end);
    }) as R;
  }

  #check(user: User, writes: boolean, handle: unknown): void {
    if (this.#ended.has(handle as object)) {
      throw new NineError("EACCES", `The grant of ${this.#path} to ${user.name} was withdrawn`);
    }
    if (this.#admits(user, writes)) return;
    const advice = user.standing === "owner"
      ? "a token or session needs a scope that names it"
      : 'see "allow" in lux9.yaml';
    throw new NineError(
      "EACCES",
      `${user.name} may not ${writes ? "write" : "use"} ${this.#path}: ${advice}`,
    );
  }

  #admits(user: User, writes: boolean): boolean {
    if (isDirectOwner(user)) return true;
    if (user.scopes || user.isDelegated) {
      const isNamed = user.scopes?.some(({ path, write }) =>
        path !== "/" && (isWithin(path, this.#path) || isWithin(this.#path, path)) && (write || !writes)
      );
      if (!isNamed) return false;
      // The owner has written these scopes: on a command line, or in a server's grants.
      if (user.standing === "owner" || user.name.startsWith("srv:")) return true;
    }
    // A local client may claim any name on a listener that trusts it.
    if (user.standing === "none" || user.name.startsWith("node:") && !user.exports) return false;
    const mayWrite = this.#writesByUser().get(user.name);
    return mayWrite === true || mayWrite === false && !writes;
  }

  /** The users who have a grant, and whether each may write. */
  #writesByUser(): Map<string, boolean> {
    const { allow } = this.#node.policies.inForce(this.#node.config);
    if (this.#rights === undefined || this.#rights.of !== allow) {
      const writes = Object.entries(allow ?? {}).flatMap(([key, allowance]) =>
        grantedPaths(allowance).filter(({ path }) => path === this.#path)
          .map(({ write }) => [principalOf(key), write] as const)
      );
      this.#rights = { of: allow, writes: new Map(writes) };
    }
    return this.#rights.writes;
  }
}

/** A call with another signal. `Object.create(call)` would leave a hidden class in V8's old generation for each request. */
class CallUnder {
  constructor(readonly signal: AbortSignal, readonly of: CachingContext & ForwardingContext) {}

  get user(): User {
    return this.of.user;
  }

  get session(): RequestContext["session"] {
    return this.of.session;
  }

  get tag(): RequestContext["tag"] {
    return this.of.tag;
  }

  get dropped(): RequestContext["dropped"] {
    return this.of.dropped;
  }

  get seen(): CachingContext["seen"] {
    return this.of.seen;
  }

  get keepsData(): CachingContext["keepsData"] {
    return this.of.keepsData;
  }

  get forwarding(): ForwardingContext["forwarding"] {
    return this.of.forwarding;
  }
}

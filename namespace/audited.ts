import {
  canRead,
  canWrite,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  O,
  reasonOf,
  type RequestContext,
} from "../9p/mod.ts";
import { type Action, may } from "../policies/mod.ts";
import type { Auditor } from "./auditor.ts";
import { actionOf, type Guard } from "./guard.ts";
import type { Node } from "./node.ts";
import type { Handle } from "./handle.ts";
import type { MountTree } from "./tree.ts";
import { attempt } from "../lib/async/maybe_promise.ts";

type Server = FileServer<Node, Handle>;

/** Reports each change that was made or refused. An open for writing stands for all writes through it. */
export function audited(server: Server, tree: MountTree, guard: Guard, auditor: Auditor): Server {
  const { positions } = guard;

  /** Does something to a node, or to a name in it. `source` is the file that is renamed or linked to there. */
  function recorded<T>(
    action: Action | "rename" | "link",
    node: Node,
    name: string | undefined,
    { user }: RequestContext,
    act: () => MaybePromise<T>,
    source?: Node,
  ): MaybePromise<T> {
    const isOwner = user.standing === "owner";
    if (isOwner && !auditor.recordsOwner && action !== "read") return act();
    const path = tree.path(node, name);
    const from = source && tree.path(source);
    const done = (result: T): T => {
      const asked = action === "rename" || action === "link" ? "create" : action;
      const rule = isOwner ? "owner" : may(user, asked, () => path, positions.of(node, name)).rule;
      auditor.record({ user: user.name, action, path, from, effect: "allow", rule });
      return result;
    };
    const failed = (thrown: unknown): never => {
      const errno = errnoOf(thrown);
      if ((errno === Errno.EACCES || errno === Errno.EPERM) && !guard.hasReported(thrown)) {
        auditor.record({ user: user.name, action, path, from, effect: "deny", rule: reasonOf(thrown) });
      }
      throw thrown;
    };
    return attempt(act, done, failed);
  }

  function open(node: Node, flags: number, call: RequestContext): MaybePromise<Handle> {
    if (!canWrite(flags) && (flags & O.TRUNC) === 0) return server.open!(node, flags, call);
    return recorded("write", node, undefined, call, () => server.open!(node, flags, call));
  }

  return {
    ...server,
    open: (node, flags, call) =>
      positions.auditsReads && canRead(flags) && positions.of(node)!.verdicts(call.user).auditsReads
        ? recorded("read", node, undefined, call, () => open(node, flags, call))
        : open(node, flags, call),
    create: (dir, name, what, flags, call) =>
      recorded("create", dir, name, call, () => server.create!(dir, name, what, flags, call)),
    make: (dir, name, what, call) =>
      recorded("create", dir, name, call, () => server.make!(dir, name, what, call)),
    remove: (node, call) => recorded("remove", node, undefined, call, () => server.remove!(node, call)),
    rename: (node, dir, name, noReplace, call) =>
      recorded("rename", dir, name, call, () => server.rename!(node, dir, name, noReplace, call), node),
    link: (node, dir, name, call) =>
      recorded("link", dir, name, call, () => server.link!(node, dir, name, call), node),
    setattr: (node, change, handle, call) =>
      recorded(actionOf(change), node, undefined, call, () => server.setattr!(node, change, handle, call)),
    setxattr: (node, name, value, flags, call) =>
      recorded("setattr", node, undefined, call, () => server.setxattr!(node, name, value, flags, call)),
  };
}

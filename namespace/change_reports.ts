import { type Invalidation, type MaybePromise, NineError, Qt, type RequestContext, then } from "../9p/mod.ts";
import type { ChangeEvent, Events } from "./events.ts";
import type { Node } from "./node.ts";
import type { Sight } from "./sight.ts";
import type { MountTree } from "./tree.ts";

/** Interval between the events of a long write. */
const WRITE_EVENT_MS = 1000;

/** Reports the changes made through the tree: as invalidations to caches, and as events to the users who may see them. */
export class ChangeReports {
  constructor(readonly tree: MountTree, readonly sight: Sight, readonly events: Events) {}

  /** Tells caches of a changed file or, with a name, of a changed entry in a member. */
  invalidate(node: Node, name: string | undefined, call: RequestContext, how?: Invalidation): void {
    const { tree, events } = this;
    if (!events.isCached) return;
    const { path, type } = tree.qid(node);
    // A client also caches a bound directory at its source path, so it needs this invalidation too.
    const origin = type & Qt.DIR && tree.backing(node, undefined)?.mount.bound ? undefined : call.session;
    if (name !== undefined) return events.invalidate({ dir: path, name, ...how }, origin);
    events.invalidate({ file: path, dir: tree.qid(tree.holder(node)).path, name: tree.name(node) }, origin);
  }

  watched(node: Node, { user }: RequestContext): MaybePromise<Uint8Array> {
    const { tree, events } = this;
    const [first, second] = tree.backings(node);
    const source = first && !first.mount.bound && !second ? first.mount.source : undefined;
    if (source?.isExclusive) return new Uint8Array();
    // Watches are few, and only the owner reads what they report.
    const watcher = user.standing === "owner" ? events.watcher : undefined;
    return then(watcher && source?.watch?.(first.inner, watcher), (seconds) => {
      if (seconds !== undefined) return new TextEncoder().encode(String(seconds));
      throw new NineError("ENODATA", "Files may change here without an invalidation");
    });
  }

  /** `node` is the file or, where a name is given, the member that the name is in. */
  tell(event: ChangeEvent["event"], node: Node, name: string | undefined, call: RequestContext): void {
    const { tree, sight, events } = this;
    if (!events.isWatched) return;
    if (event !== "write") {
      this.invalidate(node, name, call, event === "create" ? { isNew: true } : undefined);
    }
    const change = { event, path: tree.path(node, name), user: call.user.name };
    const dir = name === undefined ? tree.holder(node) : node;
    if (event === "setattr") sight.forget();
    events.tell(change, (user) => sight.shows(dir, name ?? tree.name(node), user) ? change : undefined);
  }

  /** A user who sees only one of the two names gets a create or a remove. */
  tellRename(from: { dir: Node; path: string }, dir: Node, name: string, call: RequestContext): void {
    const { tree, sight, events } = this;
    const { user } = call;
    const oldName = from.path.slice(from.path.lastIndexOf("/") + 1);
    this.invalidate(from.dir, oldName, call, { isMoved: true });
    this.invalidate(dir, name, call, { isNew: true });
    const path = tree.path(dir, name);
    const change: ChangeEvent = { event: "rename", path, user: user.name, from: from.path };
    sight.forget();
    events.tell(change, (reader) => {
      const sees = { from: sight.shows(from.dir, oldName, reader), to: sight.shows(dir, name, reader) };
      if (sees.from && sees.to) return change;
      if (sees.to) return { event: "create", path, user: user.name };
      return sees.from ? { event: "remove", path: from.path, user: user.name } : undefined;
    });
  }

  wrote(node: Node, handle: { dirtySince: number | undefined }, call: RequestContext): void {
    const now = performance.now();
    if (handle.dirtySince === undefined) handle.dirtySince = now;
    else if (now - handle.dirtySince > WRITE_EVENT_MS) {
      handle.dirtySince = now;
      this.tell("write", node, undefined, call);
    }
  }
}

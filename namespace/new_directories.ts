import { NEW_DIRECTORY_MS } from "../9p/client_only.ts";
import { type FileServer, type MaybePromise, type RequestContext, then, type U64 } from "../9p/mod.ts";
import { pause } from "../lib/async/pause.ts";
import type { Events } from "./events.ts";
import type { Node } from "./node.ts";
import type { Handle } from "./handle.ts";

type Server = FileServer<Node, Handle>;

/**
 * For a moment after a mount has made a directory, it answers by itself that a name there is missing. If another client adds a
 * name in that moment, its reply waits until the moment is over. An invalidation alone could arrive later than that reply.
 */
export function withNewDirectories(server: Server, events: Events): Server {
  /** By qid.path, the oldest first. */
  const recent = new Map<U64, { readonly maker: object; readonly untilMs: number }>();

  function remember(node: Node, { session }: RequestContext): Node {
    if (!session || !events.isCaching(session)) return node;
    const now = performance.now();
    for (const [path, { untilMs }] of recent) {
      if (untilMs > now) break;
      recent.delete(path);
    }
    recent.set(server.qid(node).path, { maker: session, untilMs: now + NEW_DIRECTORY_MS });
    return node;
  }

  function addingTo<T>(dir: Node, call: RequestContext, added: MaybePromise<T>): MaybePromise<T> {
    if (recent.size === 0) return added;
    const { path } = server.qid(dir);
    const made = recent.get(path);
    if (!made || made.maker === call.session || made.untilMs <= performance.now()) return added;
    return then(added, async (result) => {
      while (performance.now() < made.untilMs) await pause(made.untilMs - performance.now());
      return result;
    });
  }

  return {
    ...server,
    create: (dir, name, what, flags, call) =>
      addingTo(dir, call, server.create!(dir, name, what, flags, call)),
    make: (dir, name, what, call) =>
      addingTo(dir, call, then(server.make!(dir, name, what, call), (node) => remember(node, call))),
    link: (node, dir, name, call) => addingTo(dir, call, server.link!(node, dir, name, call)),
    rename: (node, dir, name, noReplace, call) =>
      addingTo(dir, call, server.rename!(node, dir, name, noReplace, call)),
  };
}

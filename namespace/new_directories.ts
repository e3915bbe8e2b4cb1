import { NEW_DIRECTORY_MS } from "../9p/client_only.ts";
import { type Call, type FileServer, type Later, then, type U64 } from "../9p/mod.ts";
import { nap } from "../lib/async/nap.ts";
import type { Events } from "./events.ts";
import type { Node } from "./node.ts";
import type { Handle } from "./serve.ts";

type Server = FileServer<Node, Handle>;

/**
 * A mount takes a directory that it has just made for empty until it gets an invalidation. So when another client adds a name
 * there, that client's reply is held for a turn of the event loop, and the invalidation leaves first.
 */
export function invalidatingFirst(server: Server, events: Events): Server {
  /** By qid.path, the oldest first. */
  const recent = new Map<U64, { readonly maker: object; readonly untilMs: number }>();

  function remember(node: Node, { session }: Call): Node {
    if (!session || !events.isCaching(session)) return node;
    const now = performance.now();
    for (const [path, { untilMs }] of recent) {
      if (untilMs > now) break;
      recent.delete(path);
    }
    recent.set(server.qid(node).path, { maker: session, untilMs: now + NEW_DIRECTORY_MS });
    return node;
  }

  function addingTo<T>(dir: Node, call: Call, added: Later<T>): Later<T> {
    if (recent.size === 0) return added;
    const { path } = server.qid(dir);
    const made = recent.get(path);
    if (!made || made.maker === call.session) return added;
    return then(added, async (result) => {
      await nap();
      recent.delete(path);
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

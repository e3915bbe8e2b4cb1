import type { FileServer, RequestContext } from "../../9p/mod.ts";

type Server = FileServer<object, unknown>;

/** The tree, calling `onLook` before each walk, stat and open. A walk gives the directory and the name. */
export function reportingLooks(
  tree: Server,
  onLook: (call: RequestContext, node: object, name?: string) => void,
): Server {
  return {
    ...tree,
    walk(dir, name, call) {
      onLook(call, dir, name);
      return tree.walk(dir, name, call);
    },
    getattr(node, handle, call) {
      onLook(call, node);
      return tree.getattr(node, handle, call);
    },
    open(node, flags, call) {
      onLook(call, node);
      return tree.open?.(node, flags, call);
    },
  };
}

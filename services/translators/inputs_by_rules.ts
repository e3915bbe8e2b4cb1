import { type FileServer, NineError, Qt, type RequestContext } from "../../9p/mod.ts";
import type { Action } from "../../policies/mod.ts";
import { outputName } from "../../servers/computed/mod.ts";

type Server = FileServer<object, unknown>;

/** Throws EACCES where a rule denies the action on a stored file or, with `sibling`, on that name beside it. */
export type CheckRules = (node: object, action: Action, call: RequestContext, sibling?: string) => void;

/**
 * The tree as translators read it: each input needs `compute`. The guard never sees the output of a recipe, but every
 * use of one opens its recipe here, so the rules for the output's path are checked then.
 */
export function inputsByRules(tree: Server, check: CheckRules, isClosed: (node: object) => boolean): Server {
  return {
    ...tree,
    open(node, flags, call) {
      if (isClosed(node)) {
        throw new NineError(
          "EPERM",
          `${
            tree.name(node)
          } belongs to a server that is closed to translators: openTo in lux9.yaml opens it`,
        );
      }
      if ((call.user.standing !== "owner" || call.user.scopes) && (tree.qid(node).type & Qt.DIR) === 0) {
        check(node, "compute", call);
        const output = outputName(tree.name(node));
        if (output !== undefined) {
          check(node, "read", call, output);
          check(node, "compute", call, output);
        }
      }
      return tree.open?.(node, flags, call);
    },
  };
}

import { type Call, type Later, Qt, then } from "../../9p/mod.ts";
import { identityOf } from "./inputs/stored_input.ts";
import { versionOf } from "./key.ts";
import type { Look } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import type { Step } from "./runs/steps.ts";

/**
 * The attributes of a cached result for one stored input, from a stat of that input. It spares listings a whole
 * evaluation for each name. Undefined where one is needed.
 */
export function cachedLook(
  { known, options: { files, outputOf, peers, compute } }: Outputs,
  steps: readonly Step[],
  node: object,
  call: Call,
): Later<Look | undefined> {
  if (!readsEverything(call) || outputOf(node) || files.qid(node).type & (Qt.DIR | Qt.SYMLINK)) {
    return undefined;
  }
  return then(files.getattr(node, undefined, call), (attr) => {
    const origin = peers?.originOf(node, attr);
    const hash = (origin && known.load(origin, attr.size)) ?? known.get(identityOf(attr)) ?? "";
    const about = compute.peek(steps, [{ hash, origin, size: attr.size }]);
    return about && { size: about.size, version: versionOf(about.hash), mtimeSec: attr.mtimeSec };
  });
}

/** For other users, only opening an input shows whether they may read it. */
export function readsEverything({ user }: Call): boolean {
  return user.standing === "owner" && !user.scopes;
}

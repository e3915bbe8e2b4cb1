import { type MaybePromise, Qt, type RequestContext, then } from "../../9p/mod.ts";
import { readersOfMode } from "./inputs/readers.ts";
import { identityOf } from "./inputs/stored_input.ts";
import { usefulOrigin } from "./inputs/hash_cache.ts";
import { versionOf } from "./key.ts";
import type { ComputedStat } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import type { Step } from "./runs/steps.ts";
import type { InputName } from "./inputs/input.ts";

/** A stored input as the cache knows it, from a stat alone. Undefined where it has to be opened. */
export function knownInput(
  { known, options: { files, outputOf, peers } }: Outputs,
  node: object,
  call: RequestContext,
): MaybePromise<InputName & { readonly mtimeSec: number; readonly readers: number } | undefined> {
  if (!readsEverything(call) || outputOf(node) || files.qid(node).type & (Qt.DIR | Qt.SYMLINK)) {
    return undefined;
  }
  return then(files.getattr(node, undefined, call), (attr) => {
    const origin = usefulOrigin(peers, node, attr);
    const hash = (origin && known.load(origin, attr.size)) ?? known.get(identityOf(attr)) ?? "";
    return { hash, origin, size: attr.size, mtimeSec: attr.mtimeSec, readers: readersOfMode(attr.mode) };
  });
}

/**
 * The attributes of a cached result for one stored input. It spares listings a whole evaluation for each name.
 * Undefined where one is needed.
 */
export function cachedStat(
  outputs: Outputs,
  steps: readonly Step[],
  node: object,
  call: RequestContext,
): MaybePromise<ComputedStat | undefined> {
  return then(knownInput(outputs, node, call), (input) => {
    const about = input && outputs.options.compute.peek(steps, [input]);
    return about &&
      {
        size: about.size,
        version: versionOf(about.hash),
        mtimeSec: input!.mtimeSec,
        readers: input!.readers,
      };
  });
}

/** Whether a remembered answer may stand for the user's own look at the files. */
export function mayUseProofs({ copies }: Outputs, call: RequestContext): boolean {
  return readsEverything(call) && !call.user.exports && !copies.of(call);
}

/** For other users, only opening an input shows whether they may read it. */
export function readsEverything({ user }: RequestContext): boolean {
  return user.standing === "owner" && !user.scopes;
}

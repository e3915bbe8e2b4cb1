import { Errno, errnoOf, NineError, type Tree } from "../../../9p/mod.ts";
import { order } from "../control/mod.ts";
import type { Advice } from "./finding.ts";

/** The observer looks anew at each call. */
export async function readAdvice(tree: Tree, signal?: AbortSignal): Promise<Advice> {
  return JSON.parse(await tree.readText("/advice.json", undefined, signal).catch(explain));
}

/** `id` names a finding, or a check for all its findings. */
export async function muteFinding(tree: Tree, id: string, isMuted: boolean): Promise<void> {
  await tree.stat("/advice.json").catch(explain);
  await order(tree, [isMuted ? "mute" : "unmute", id], "/advice");
}

function explain(thrown: unknown): never {
  const errno = errnoOf(thrown);
  if (errno === Errno.EACCES) throw new NineError(errno, "Only the node's owner may read its advice");
  if (errno !== Errno.ENOENT) throw thrown;
  throw new NineError(errno, "This tree has no /advice.json: it is not a node's root");
}

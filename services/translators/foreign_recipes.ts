/**
 * A recipe on another machine names that machine's files. If it could read this node's, its output would show them in the other
 * machine's folder, and a `git add` or `cp` there would hand them over.
 */
import type { Namespace } from "../../namespace/mod.ts";
import { isWithin, NineError } from "../../os/mod.ts";
import { backingOf } from "./backing.ts";

type Node = Parameters<Namespace["path"]>[0];

/** For a recipe below `/n/NODE`, the place of its absolute path in that node's tree. Other paths are unchanged. */
export function pathOnNode(recipe: string, path: string): string {
  const [top] = /^\/n\/[^/]+(?=\/)/.exec(recipe) ?? [];
  return top === undefined || isWithin(path, top) ? path : top + path;
}

/** Throws if the recipe comes from another machine, and the stored file or folder `input` does not come from the same one. */
export function checkSameMachine(
  recipe: object,
  input: object,
  paths: () => { recipe: string; input: string },
): void {
  const source = backingOf(recipe).mount?.source;
  if (!source?.isForeign) return;
  const backings = (input as Node).point?.backings ?? [input as Node];
  if (backings.some(({ mount }) => mount?.source === source)) return;
  const named = paths();
  throw new NineError(
    "EPERM",
    `${named.recipe} is on another machine, so it cannot read ${named.input} here. ` +
      "Let that machine compute it, with lux9 mesh allow --compute there, or write a recipe on this one",
  );
}

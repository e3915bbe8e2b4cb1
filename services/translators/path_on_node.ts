import { isWithin } from "../../os/mod.ts";

/** For a recipe below `/n/NODE`, the place of its absolute path in that node's tree. Other paths are unchanged. */
export function pathOnNode(recipe: string, path: string): string {
  const [top] = /^\/n\/[^/]+(?=\/)/.exec(recipe) ?? [];
  return top === undefined || isWithin(path, top) ? path : top + path;
}

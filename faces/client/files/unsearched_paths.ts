import type { Tree } from "../../../9p/mod.ts";

/** These repeat the tree, or are no files of this node. `/ns.json` does not mark them. */
const NEVER_SEARCHED = ["/snap", "/x", "/n", "/sync", "/log", "/mesh", "/quota", "/translators"];

/** A guess for a caller who may not read `/ns.json`. It only saves requests, so a new service needs no entry. */
// deno-fmt-ignore
export const LIKELY_CONTROL_PATHS: readonly string[] = [
  "/proc", "/srv", "/net", "/dev", "/cpu", "/agreed", "/borrows", "/policies", "/configuration",
];

/**
 * The folders that a walk of the whole tree leaves out. The node tells them in `/ns.json`: they are the declared paths that
 * are closed to translators. `guesses` stand in for those if the caller may not read that file.
 */
export async function unsearchedPaths(tree: Tree, guesses: readonly string[] = []): Promise<string[]> {
  try {
    const mounts: { path: string; openTo?: string[] }[] = JSON.parse(await tree.readText("/ns.json"));
    const closed = mounts.filter(({ openTo }) => openTo?.includes("translators") === false);
    return [...NEVER_SEARCHED, ...closed.map(({ path }) => path)];
  } catch {
    return [...NEVER_SEARCHED, ...guesses];
  }
}

import type { Where } from "../reach.ts";

const loadPathsInMounts = (): Promise<typeof import("./paths_in_mounts.ts")> =>
  import(import.meta.resolve("./paths_in_mounts.ts"));

/** Paths in a node's tree, and the node. */
export interface Located {
  readonly paths: string[];
  readonly where: Where;
}

/**
 * Takes paths inside a mount, also relative ones, for the paths that they have in the tree. Without `--addr` and `--home`, the
 * node is the one that is mounted there. Other paths stay as they are.
 */
export async function locate(given: readonly string[], where: Where): Promise<Located> {
  const hasMount = Deno.readTextFileSync("/proc/self/mountinfo").includes(" - fuse.lux9 ");
  return hasMount
    ? await (await loadPathsInMounts()).locateInMounts(given, where)
    : { paths: [...given], where };
}

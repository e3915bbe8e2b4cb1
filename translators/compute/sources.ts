import type { Stage } from "../pipeline/mod.ts";
import type { Outputs } from "./outputs.ts";
import type { InputLocation } from "./search/input_locations.ts";

/** The direct sources of a computed file. Finding them runs no module, except to list a tree that has an input. */
export interface Sources {
  readonly recipe?: string;
  /** In the order in which they run. One that the node cannot load has no hash. */
  readonly modules: readonly { name: string; args: readonly string[]; version?: string; hash?: string }[];
  /** `id` is the same at all paths of one file. */
  readonly inputs: readonly { path: string; computed: boolean; id: string }[];
  /** Paths and globs of the recipe that lead to no file. */
  readonly missing: readonly string[];
}

export async function sourcesOf(
  outputs: Outputs,
  stages: readonly Stage[],
  locations: readonly InputLocation[],
): Promise<Sources> {
  const { compute: { library }, files, outputOf } = outputs.options;
  const modules = await Promise.all(stages.map(async ({ name, args }) => {
    try {
      const { hash, manifest: { version } } = await library.get(name);
      return { name, args, version, hash };
    } catch {
      return { name, args };
    }
  }));
  const inputs = locations.map(({ node, path }) => ({
    path,
    computed: outputOf(node) !== undefined,
    id: `${files.qid(node).path}`,
  }));
  return { modules, inputs, missing: [] };
}

import type { IndexWriter } from "../store/mod.ts";

const DEPTH_MAX = 10_000;
const ROOT_INO = 1;

/** A folder's path in the volume: "" for the root, `/a/b` for others. Undefined if it is unreachable. */
export function folderPath(index: IndexWriter, folder: number | undefined): string | undefined {
  let at = folder;
  const names: string[] = [];
  for (let depth = 0; at !== ROOT_INO; depth++) {
    const edge = at === undefined || depth > DEPTH_MAX ? undefined : index.edgeTo(at);
    if (edge === undefined) return undefined;
    names.unshift(edge.name);
    at = edge.parent;
  }
  return names.map((name) => `/${name}`).join("");
}

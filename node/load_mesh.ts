/** Loads the mesh's code on demand: most nodes are in no mesh. */
export function loadMesh(): Promise<typeof import("./mesh/mod.ts")> {
  return import(import.meta.resolve("./mesh/mod.ts"));
}

/** Loads the mesh's code on demand: most nodes are in no mesh. */
export function loadMesh(): Promise<typeof import("./mod.ts")> {
  return import(import.meta.resolve("./mod.ts"));
}

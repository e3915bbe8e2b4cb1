import type { MeshStatus } from "../../services/mesh/mod.ts";

/** Why this node reaches no member at all, and the remedy. Undefined while its mesh runs. */
export function whyUnconnected({ state }: Pick<MeshStatus, "state">): string | undefined {
  if (state === "paused") return "The mesh is paused on this node: lux9 mesh resume connects again";
  if (state === "removed") {
    return "This node is removed from the mesh: lux9 join with a new invitation brings it back";
  }
}

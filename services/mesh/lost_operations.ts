import type { RequestContext } from "../../9p/mod.ts";
import type { Operation } from "../../mesh/membership/mod.ts";
import type { MeshPart, RunningMesh } from "../../mesh/runtime/mod.ts";
import type { MeshVolumes } from "../../mesh/replication/shares/mod.ts";

/**
 * Acts on operations of this node that come back from peers. A node saves each operation before it sends it, so the home
 * must have gone back in time. That is noted for `lux9 status`, and subscriptions that had been ended are ended again.
 */
export function lostOperations(
  mesh: RunningMesh,
  volumes: MeshVolumes,
  call: RequestContext,
  onFailure: (thrown: unknown) => void,
): MeshPart {
  const { kept } = mesh;
  async function catchUp(lost: readonly Operation[]): Promise<void> {
    // A running clone signs with the same key, and its choices are not this home's.
    if (lost.length === 0 || mesh.twins.has(kept.key)) return;
    mesh.settings = { ...mesh.settings, rolledBackMs: Date.now() };
    for (const { body } of lost) {
      if (body.kind !== "copy" || mesh.settings.copies[body.share] === undefined) continue;
      const shared = kept.membership.volumes.get(body.share);
      if (shared === undefined || shared.holders.has(kept.key)) continue;
      await volumes.unsubscribe(shared.name, { drop: false, ifKept: false }, call);
    }
  }
  return {
    close: kept.added.subscribe((added, isOwn) => {
      if (!isOwn) catchUp(added.filter(({ author }) => author === kept.key)).catch(onFailure);
    }),
  };
}

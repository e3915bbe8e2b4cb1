import { accessTo } from "../../mesh/membership/mod.ts";
import { volumeStore } from "../../node/policies/origins.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { MeshVolumes } from "../../mesh/replication/shares/mod.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import type { ComputeMesh } from "../translators/mesh_peers.ts";

/** A result cannot be checked without running it again, so only nodes that could have written the input are asked. */
export function computeMesh(
  mesh: RunningMesh,
  volumes: MeshVolumes,
  policies: ServiceContext["policies"],
  placesOf: (volume: string) => string[],
): ComputeMesh {
  const { kept } = mesh;
  const nameOf = (share: string) =>
    Object.hasOwn(mesh.settings.copies, share) ? mesh.settings.copies[share].name : undefined;
  return {
    ownName: () => mesh.kept.self?.name,
    shareOf: (store) =>
      Object.keys(mesh.settings.copies).find((id) =>
        volumeStore(nameOf(id)!) === store && kept.membership.volumes.has(id)
      ),
    placesOf(share) {
      const name = nameOf(share);
      return name === undefined ? [] : placesOf(name);
    },
    writersOf(share) {
      const shared = kept.membership.volumes.get(share);
      const name = nameOf(share);
      if (!shared || name === undefined) return [];
      return [...new Set([shared.sharer, ...shared.holders])].flatMap((key) => {
        const member = kept.membership.members.get(key);
        const mayAnswer = member && (mesh.peer(key)?.way ?? "away") !== "away" &&
          accessTo(shared, member) === "write" &&
          volumes.isAttested(share, key) && policies.maySync(member.name, name);
        return mayAnswer ? [member.name] : [];
      });
    },
    isAway: (node) => mesh.peers.some(({ key, way }) => way === "away" && mesh.nameOf(key) === node),
    memberOf: (label) =>
      label.startsWith("node:") ? kept.membership.members.get(label.slice("node:".length))?.name : undefined,
  };
}

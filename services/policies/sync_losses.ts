import { pathOf } from "../../9p/mod.ts";
import type { NodePolicies } from "../../node/policies/node_policies.ts";
import { may, type Policy, type Subject } from "../../policies/mod.ts";

/** The guard for the last copy. The service `vaults`, which starts later, fills it in. */
export interface VaultsHook {
  /** Warnings about the contents that are unreachable if the volume is not exchanged with these nodes. */
  lossesWithout?(volume: string, nodes: string[]): Promise<string[]>;
}

/** What a policy makes unreachable by denying `sync`. */
export async function syncLosses(
  policy: Policy,
  policies: NodePolicies,
  vaults: VaultsHook,
): Promise<string[]> {
  const losses: string[] = [];
  for (const volume of policies.mesh.shared.keys()) {
    const paths = policies.volumePaths(volume);
    const denied = [...policies.mesh.roles.keys()].filter((node) => {
      const peer: Subject = { name: `node:${node}`, standing: "claimed", exports: [] };
      return may(peer, "sync", () => pathOf(paths[0]), policy.at(paths)).effect === "deny";
    });
    if (denied.length > 0) losses.push(...await vaults.lossesWithout?.(volume, denied) ?? []);
  }
  return losses;
}

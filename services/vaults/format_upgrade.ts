/** Whether a vault may get a newer format, and what keeps it from that. */
import { shellWord } from "../../lib/text/shell_word.ts";
import { accessTo } from "../../mesh/membership/mod.ts";
import { HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { type Head, type Readiness, unreadyNodes, upgradeRefusal } from "./head/mod.ts";
import { shareOf } from "./locations.ts";
import type { VaultsHost } from "./vaults_host.ts";

export function readinessOf(host: VaultsHost, volume: string, store: VolumeStore): Readiness {
  const isOnTrial = !!Deno.env.get(HELD_FORMAT_VARIABLE);
  const mesh = host.mesh();
  const share = shareOf(mesh, volume);
  if (mesh === undefined || share === undefined) {
    const copies = store.index.copies(Date.now() / 1000, Infinity).filter(({ isThis }) => !isThis);
    return {
      isOnTrial,
      others: copies.map(({ key, name }) => ({ key, name: `the copy ${name ?? key}`, isHolder: true })),
    };
  }
  const members = mesh.kept.members.filter((member) =>
    member.key !== mesh.kept.key && accessTo(share, member)
  );
  const others = members.map(({ key, name }) => ({
    key,
    name,
    isHolder: share.holders.has(key),
    isReady: mesh.about(key)?.abilities?.includes("vault4"),
  }));
  return { isOnTrial, others };
}

/** For a vault of an earlier format: what it does not record, and the step that changes that. */
export function upgradeAdvice(head: Head, readiness: Readiness, volume: string, vault: string): string {
  const unknown = unreadyNodes(head, readiness);
  const command = `lux9 vault upgrade ${shellWord(volume)} ${shellWord(vault)}`;
  const step = upgradeRefusal(readiness) ??
    (unknown.length === 0
      ? `run ${command} on a node that may change the volume and has its contents`
      : `${
        unknown.join(", ")
      } may run an older lux9, which could not open it then. If that is upgraded or gone, run ${command}`);
  return head.archive
    ? `It does not yet record a folder's owners and ACLs, or the gaps of a backup, and cannot compress: ${step}`
    : `It keeps no restore points yet: ${step}`;
}

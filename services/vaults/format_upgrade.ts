/** Whether a vault may get format 3, and what keeps it from that. */
import { shellWord } from "../../lib/text/shell_word.ts";
import { accessTo } from "../../mesh/membership/mod.ts";
import { HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { type Head, type Readiness, unreadyNodes } from "./head/mod.ts";
import { shareOf } from "./places.ts";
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
  const others = members.map(({ key, name }) => {
    const about = mesh.about(key);
    return {
      key,
      name,
      isHolder: share.holders.has(key),
      isReady: about && (about.abilities?.includes("points") ?? false),
    };
  });
  return { isOnTrial, others };
}

/** Why even `lux9 vault upgrade` must wait: a node that is known to run an older version would be locked out. */
export function upgradeRefusal({ isOnTrial, others }: Readiness): string | undefined {
  if (isOnTrial) {
    return "an update of this node is on trial, so wait until lux9 update status shows it confirmed";
  }
  const older = others.filter(({ isHolder, isReady }) => isHolder && isReady === false).map(({ name }) =>
    name
  );
  return older.length > 0 ? `upgrade lux9 on ${older.join(", ")} first` : undefined;
}

/** The step that gives restore points to a vault without them. */
export function upgradeAdvice(head: Head, readiness: Readiness, volume: string, vault: string): string {
  const unknown = unreadyNodes(head, readiness);
  const command = `lux9 vault upgrade ${shellWord(volume)} ${shellWord(vault)}`;
  const step = upgradeRefusal(readiness) ??
    (unknown.length === 0
      ? `run ${command} on a node that may change the volume and has its contents`
      : `${
        unknown.join(", ")
      } may run an older lux9, which could not open it then. If that is upgraded or gone, run ${command}`);
  return `It keeps no restore points yet: ${step}`;
}

/** Gathers the *holders* of each volume that a change concerns: the replicas and vaults that have some of its contents. */
import { within } from "../../../lib/async/pause.ts";
import { accessTo, type SharedVolume } from "../../../mesh/membership/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { shareOf } from "../locations.ts";
import { folderName } from "../store/mod.ts";
import type { HolderChange } from "./changes.ts";
import type { GuardContext } from "./guard_context.ts";
import type { Holders } from "./losses.ts";
import { replicaHolders } from "./replica_holders.ts";
import { fallbacksIfUnusable, REFRESH_MS, vaultHolder } from "./vault_holders.ts";

/** One entry for each volume. A change of the mesh concerns every shared volume, and any other change names its volume. */
export async function findHolders(context: GuardContext, change: HolderChange): Promise<Holders[]> {
  const mesh = context.host.mesh();
  if (change.kind !== "mesh") {
    return [await holdersOf(context, change, change.volume, shareOf(mesh, change.volume))];
  }
  if (!mesh?.kept.self || mesh.kept.self.removed) return [];
  return await Promise.all([...mesh.kept.membership.volumes.values()].map((share) => {
    const local = accessTo(share, mesh.kept.self!) && mesh.settings.copies[share.id]?.name;
    return holdersOf(context, change, local, share);
  }));
}

/** `local` is the volume's name on this node, if it has a replica. `share` is given if the volume is shared in the mesh. */
async function holdersOf(
  context: GuardContext,
  change: HolderChange,
  local: string | undefined,
  share: SharedVolume | undefined,
): Promise<Holders> {
  const mesh = context.host.mesh();
  const members = mesh?.kept.members ?? [];
  const self = mesh?.kept.self?.name ?? "this node";
  const copies = await replicaHolders(context, change, { local, share, members, self });

  const vaultNodes = members.filter(({ isVault }) => isVault);
  const isTarget = ({ name }: Backup): boolean => "vault" in change && change.vault === name;
  // A backup on another node counts only while that node is a vault of the mesh, and the volume is still that share.
  const isInUse = ({ file: { isRemoved, place, folder } }: Backup): boolean => {
    if (isRemoved) return false;
    if (!("node" in place)) return true;
    return share !== undefined && folderName(share.id) === folder &&
      vaultNodes.some(({ key }) => key === place.node);
  };
  const backups = context.backups().filter((one) =>
    one.file.volume === local && (isTarget(one) || isInUse(one))
  );
  const dropped = change.kind === "drop-vault" ? backups.find(isTarget) : undefined;

  // An update reads the vault's latest claims. A vault that fails or is slow is judged by its last known head.
  const toRefresh = backups.filter((one) => isInUse(one) && dependsOnClaims(change, one));
  await within(REFRESH_MS, Promise.allSettled(toRefresh.map((one) => one.send())));
  return {
    volume: local ?? share!.name,
    self,
    share: share && { name: share.name, sharer: mesh!.nameOf(share.sharer), require: share.require },
    copies,
    vaults: await Promise.all(backups.map(async (one) => {
      const holder = await vaultHolder(context, one, dropped);
      if (change.kind !== "remove-vault" || !isTarget(one)) return holder;
      return { ...holder, unusable: await fallbacksIfUnusable(context, one) };
    })),
    // Without a replica, this node has no backup of the volume through which to read the claims.
    unreadVaults: local === undefined && copies.length > 0 ? vaultNodes.map(({ name }) => name) : [],
  };
}

/** Whether the change is one that waits for this vault's latest claims, since it could cut another replica off from the vault. */
function dependsOnClaims(change: HolderChange, backup: Backup): boolean {
  if (change.kind === "mesh") {
    return "node" in backup.file.place && ["unshare", "role", "share"].includes(change.words[0]);
  }
  return change.kind === "new-key" && change.vault === backup.name;
}

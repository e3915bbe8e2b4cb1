/** The guard for a home whose node is not running. It goes by what the node knew when it stopped. */
import { PeerChoices } from "../../../mesh/replication/anti_entropy/mod.ts";
import { accessTo } from "../../../mesh/membership/mod.ts";
import { MeshFolder, StoredMembership } from "../../../mesh/runtime/mod.ts";
import { volumeFolder } from "../../../node/home/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { backupName, readBackup } from "../backup_file.ts";
import { folderName } from "../store/mod.ts";
import type { Loss } from "./changes.ts";
import { copyHolder, lossesWithoutCopy } from "./losses.ts";

/** What other nodes would lose with this home's copy of a volume. The home must be in a mesh. */
export async function removalLossesAtRest(home: string, volume: string): Promise<Loss[]> {
  const folder = MeshFolder.of(home);
  const { self, members, membership } = new StoredMembership(folder);
  const { copies } = folder.settings();
  const share = membership.volumes.values().find(({ id }) => copies[id]?.name === volume);
  if (!self || !share || !accessTo(share, self)) return [];
  const choices = new PeerChoices(volumeFolder(home, volume));
  const holders = members.filter((member) => share.holders.has(member.key) && accessTo(share, member));
  const vaults = members.filter(({ isVault }) => isVault).map(async ({ key }) => {
    const name = backupName({ place: { node: key }, folder: folderName(share.id) });
    const file = await ignoreErrno(["ENOENT"], readBackup(`${home}/vaults/links/${name}`));
    const head = file?.isRemoved ? undefined : file?.memory.head;
    const isComplete = head?.checkpoint !== undefined && head.lacking.length === 0;
    return { isNode: true, holds: isComplete ? "whole" : "lacking" } as const;
  });
  return lossesWithoutCopy({
    volume,
    self: self.name,
    share,
    copies: holders.map(({ key, name }) => copyHolder(name, choices.of(key))),
    vaults: await Promise.all(vaults),
  });
}

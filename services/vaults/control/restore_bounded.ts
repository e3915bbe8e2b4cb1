import { NineError } from "../../../os/mod.ts";
import { backupName } from "../backup_file.ts";
import { checkNoOtherSource } from "../head/mod.ts";
import { peekHead } from "../peek_head.ts";
import { locationOf } from "../locations.ts";
import type { RestoreRow } from "../restores.ts";
import type { Command } from "./commands.ts";
import type { VaultParts } from "./vault_parts.ts";
import { addVault, checkNoTwin } from "./add_vault.ts";

/** Restores the names, and goes on using the vault for the contents. */
export async function restoreBounded(
  vaults: VaultParts,
  command: Command<"restore-bounded">,
  signal: AbortSignal,
): Promise<RestoreRow[]> {
  const place = locationOf(vaults.host, command.vault);
  if ("node" in place) {
    throw new NineError(
      "EINVAL",
      "A vault node serves only shared volumes: run lux9 subscribe VOLUME --contents on-demand, and then lux9 volume cache. " +
        "If no node has a copy any more, restore without --cache, or from a copy of the folder vaults/stored in that node's data directory",
    );
  }
  const incidents = new Map<string, string[]>();
  const rows = await vaults.restores.run({
    ...command,
    place,
    isCheck: false,
    signal,
    bounded: {
      workOf: async (folder) => {
        const name = backupName({ place, folder });
        const file = vaults.backups.get({ place, folder })?.file;
        if (file) await checkNoTwin(vaults, { ...file, volume: "The restored volume" }, command.vault.name);
        // The claim writes to the vault, and a refusal after the restore would leave names without contents.
        const head = await peekHead(vaults.host, { place, folder }, command.paperKey, signal);
        if (head && !command.takesOver && !file?.memory.wasSource) checkNoOtherSource(head, []);
        return `${vaults.host.folder}/links/${name}`;
      },
      finish: async (volume, folder) => {
        incidents.set(
          volume,
          (await addVault(vaults, { ...command, do: "add", volume, isWithoutMesh: true }, folder)).incidents,
        );
        await vaults.caches.bound({ volume, bytes: command.bytes, place, isRestored: true });
      },
    },
  });
  return rows.map((row) => ({
    ...row,
    incidents: [...row.incidents ?? [], ...incidents.get(row.volume) ?? []],
  }));
}

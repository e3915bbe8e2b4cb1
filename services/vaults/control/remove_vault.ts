import { orAborted } from "../../../lib/async/or_aborted.ts";
import { lockWhenFree } from "../store/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { connect, isSameLocation } from "../locations.ts";
import type { Command } from "./commands.ts";
import type { VaultParts } from "./vault_parts.ts";

/** Stops using a vault. With `drops`, it also deletes the volume there. */
export function removeVault(
  vaults: VaultParts,
  command: Command<"rm">,
  signal: AbortSignal,
): Promise<object> {
  const { drops = false } = command;
  return vaults.backups.turn.run(async () => {
    const warnings: string[] = [];
    for (const backup of vaults.backups.named(command, drops)) {
      if (drops) {
        warnings.push(...await dropVault(vaults, backup, signal));
        continue;
      }
      if (backup.file.sameAs) await orAborted(vaults.aliases.survey({ again: true }), signal);
      const newAddress = vaults.aliases.originalOf(backup);
      if (newAddress) await orAborted(vaults.caches.follow(backup, newAddress), signal);
      await vaults.guard.check({ kind: "remove-vault", volume: command.volume, vault: backup.name });
      await orAborted(vaults.caches.replace(backup), signal);
      await vaults.backups.leave(backup);
    }
    return warnings.length > 0 ? { warnings } : {};
  });
}

/** Changes nothing if the vault is away, or refuses. Returns warnings about data that stays. */
export async function dropVault(vaults: VaultParts, backup: Backup, signal: AbortSignal): Promise<string[]> {
  await backup.access.checkMayAdminister(signal);
  const checkClaims = await orAborted(vaults.guard.checkDrop(backup), signal);
  const store = await connect(vaults.host, backup.file.place, signal);
  try {
    await lockWhenFree(store, backup.file.folder, "write", signal);
    checkClaims(await backup.access.otherClaims(store, signal));
    await vaults.backups.leave(backup);
    await store.drop();
  } finally {
    store.close();
  }
  await vaults.backups.forget(backup);
  const { place, folder } = backup.file;
  if (!("bucket" in place)) return [];
  const warnings = await vaults.host.buckets.deleteVersions(place, folder, "drop", signal);
  if (!vaults.backups.all.some(({ file }) => isSameLocation(file.place, place))) {
    await vaults.host.buckets.forget(place);
  }
  return warnings;
}

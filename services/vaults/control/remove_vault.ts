import { orAborted } from "../../../lib/async/or_aborted.ts";
import { lockWhenFree } from "../store/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { connect, isSameLocation } from "../locations.ts";
import { signingKey } from "../../../lib/signing/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { takenOverBy } from "../head/mod.ts";
import { peekSignedHead } from "../peek_head.ts";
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
  await checkNotTakenOver(vaults, backup, signal);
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

/** A user who clears up a replaced machine must not delete the backup that its successor continues. */
async function checkNotTakenOver(vaults: VaultParts, backup: Backup, signal: AbortSignal): Promise<void> {
  const { memory } = backup.file;
  if (memory.head?.source === undefined && memory.takenOverBy === undefined) return;
  const secrets = await backup.access.secrets();
  const opened = await peekSignedHead(vaults.host, backup.file, { secrets }, signal);
  const ownKeys = secrets.map((secret) => signingKey(secret).publicKey.toHex());
  if ((opened ? takenOverBy(opened, memory, ownKeys) : memory.takenOverBy) === undefined) return;
  throw new NineError(
    "EPERM",
    "Another machine has taken over this backup, so this one may not delete it. " +
      "Leave out --drop, or first take the backup back with lux9 vault add --take-over",
  );
}

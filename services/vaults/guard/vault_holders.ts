/**
 * Finds out how much of a volume's contents a vault has, and who depends on it. A replica with a cache limit evicts contents
 * to a vault, and says so by a *claim* in the vault's head.
 */
import { within } from "../../../lib/async/pause.ts";
import type { Backup } from "../backup/backup.ts";
import { hasCurrentFiles } from "../cache/pins.ts";
import { isUnusable, successorOf } from "../cache/successor.ts";
import type { Claim } from "../head/mod.ts";
import { compareStores } from "../identity/compare_stores.ts";
import type { GuardContext } from "./guard_context.ts";
import type { VaultHolder } from "./losses.ts";
import { isThinAndComplete } from "./replica_holders.ts";

/** How long a change waits for news from a vault. After that, those of the last contact count. */
export const REFRESH_MS = 3000;

/** `dropped` is the backup that the change would delete, if any. */
export async function vaultHolder(
  context: GuardContext,
  backup: Backup,
  dropped: Backup | undefined,
): Promise<VaultHolder> {
  const hasEvicted = await hasEvictedTo(context, backup);
  let relation: VaultHolder["relation"];
  if (dropped && dropped !== backup) {
    relation = await relationTo(dropped, backup, context.stop);
    // The audit finds lost objects, and stores them again while the other vault still exists.
    if (hasEvicted && relation === "separate") {
      await backup.send({ audit: 0 }).catch(() => relation = "unknown");
    }
  }
  const { place, memory: { head }, incarnation } = backup.file;
  // The contents that this vault lacks may be only in the dropped one, if this node has evicted to that.
  const isComplete = head?.checkpoint !== undefined && backup.row().state !== "failed" &&
    !(dropped?.isClaimed && head.lacking.length > 0);
  return {
    name: backup.name,
    isNode: "node" in place,
    holds: isComplete ? "whole" : "lacking",
    hasEvicted,
    claims: head?.claims?.filter(({ by }) => by !== incarnation).map(shortClaim) ?? [],
    relation,
  };
}

/**
 * Where else the current files are, if this node has evicted contents to the vault and the vault is away or failing.
 * Otherwise undefined. Such a vault cannot give the contents back, so its removal must be possible without that.
 */
export async function fallbacksIfUnusable(
  { host, backups, stop }: GuardContext,
  backup: Backup,
): Promise<VaultHolder["unusable"]> {
  const store = await backup.replica();
  if (store === undefined || !backup.hasContentsOf(store)) return undefined;
  await within(REFRESH_MS, backup.look().catch(host.onError));
  if (!isUnusable(backup)) return undefined;
  if (!store.cache.isBounded) return { isAllHere: await hasCurrentFiles(store, stop) };
  return {
    successor: successorOf(backup, backups())?.name,
    isInFolders: await store.syncedFolders.haveAll(REFRESH_MS),
  };
}

/** A claim as users see it, with the id that `lux9 vault rm --forget` takes. */
export function shortClaim({ by, name }: Claim): VaultHolder["claims"][number] {
  return { id: by.slice(0, 8), node: name };
}

/** Whether this node's replica depends on the vault for contents. */
async function hasEvictedTo({ host, stop }: GuardContext, backup: Backup): Promise<boolean> {
  const store = await backup.replica();
  if (store !== undefined) return backup.hasContentsOf(store) && !await isThinAndComplete(store, stop);
  // A volume that does not open just now may still depend on the vault. Its claim there tells.
  const { volume } = backup.file;
  if (!backup.isClaimed || !host.volumes.has(volume)) return false;
  return await host.volumes.store(volume).then(() => false, () => true);
}

/** Whether two backups are one store under two addresses, so that dropping one would delete both. */
async function relationTo(
  dropped: Backup,
  other: Backup,
  stop: AbortSignal,
): Promise<VaultHolder["relation"]> {
  const result = await compareStores(dropped, other, stop);
  if (result.kind !== "one away") return result.kind;
  // The drop of a vault that is away fails by itself, with the better message.
  return result.away === other ? "unknown" : "separate";
}

import { orAborted } from "../../../lib/async/or_aborted.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import type { Backup } from "../backup/backup.ts";
import type { Head } from "../head/mod.ts";
import { peekHead } from "../peek_head.ts";
import { isSameLocation, type VaultLocation } from "../locations.ts";
import type { RestoreRow } from "../restores.ts";

/**
 * Relates the results of `vault check` to this node's volumes. A vault that can be restored may still be outdated, which gets
 * a warning. A check without problems ends the warning about an earlier incident. `backups` includes the removed ones.
 */
export async function afterCheck(
  rows: readonly RestoreRow[],
  backups: readonly Backup[],
  { place, paperKey, signal }: { place: VaultLocation; paperKey: string; signal: AbortSignal },
): Promise<RestoreRow[]> {
  const results = [...rows];
  for (const [folder, related] of Map.groupBy(backups, ({ file }) => file.folder)) {
    const own = related.find(({ file }) => !file.isRemoved && isSameLocation(file.place, place));
    const backup = own ?? related[0];
    const { volume } = backup.file;
    // A vault that fails just now must not cost the result of a long check.
    const head = await peekHead(backup.host, { place, folder }, paperKey, signal).catch(
      backup.host.onError,
    );
    if (!head) continue;
    // Another machine may store a volume of the same name here.
    const named = rows.filter((row) => row.time && [volume, head.name].includes(row.volume));
    const at = rows.indexOf(named.find(({ time }) => Date.parse(time!) === head.time * 1000) ?? named[0]);
    if (at < 0) continue;
    const row = results[at];
    if (own?.file.incident && rows.every(({ problems }) => problems.length === 0)) {
      await own.save({ incident: undefined });
    }
    if (!await orAborted(isOutdated(head, backup), signal)) continue;
    const command = own ? `sync ${shellWord(volume)}` : `add ${shellWord(volume)} ${shellWord(row.vault)}`;
    const warning =
      `The vault is outdated: ${volume} on this node has later changes. lux9 vault ${command} stores them`;
    results[at] = { ...row, incidents: [...row.incidents ?? [], warning] };
  }
  return results;
}

async function isOutdated(head: Head, backup: Backup): Promise<boolean> {
  const store = await backup.replica();
  if (store === undefined) return false;
  await store.lag();
  const stored = new Map(head.vector);
  return (store.unrecorded?.().files ?? 0) > 0 ||
    store.index.authors().some(({ author, number }) => number > (stored.get(author)?.number ?? 0));
}

import { orAborted } from "../../../lib/async/or_aborted.ts";
import { type Gap, gapText } from "../../../lib/stages/mod.ts";
import { shellWord } from "../../../lib/text/shell_word.ts";
import { localRealPath } from "../../folders/real_path.ts";
import type { Backup } from "../backup/backup.ts";
import type { Head } from "../head/mod.ts";
import { isSameLocation, locationOf, type VaultLocation } from "../locations.ts";
import { peekHead } from "../peek_head.ts";
import type { RestoreRequest, RestoreRow } from "../restores.ts";
import { judgeVault } from "../vault_verdict.ts";
import type { VaultArgument } from "./commands.ts";
import { flushAndSync } from "./sync_vaults.ts";
import type { VaultParts } from "./vault_parts.ts";

/** The result of the update that runs before a check. */
interface Update {
  /** The changes from before the command that the vault still lacks. */
  readonly missing: readonly string[];
  readonly incidents: readonly string[];
}

/** Rehearses a restore. A vault that this node writes is updated first, so that the check is about the user's present files. */
export async function checkVault(
  vaults: VaultParts,
  { vault, volume, paperKey }: { vault: VaultArgument; volume?: string; paperKey: string },
  signal: AbortSignal,
): Promise<RestoreRow[]> {
  const named = locationOf(vaults.host, vault);
  const own = backupsAt(vaults.backups.active, named);
  const place = own[0]?.file.place ?? named;
  const updates = new Map<Backup, Update>();
  for (const backup of own) {
    const { file } = backup;
    const isWanted = volume === undefined || [file.volume, file.folder].includes(volume);
    if (!isWanted || !await isWrittenHere(backup)) continue;
    updates.set(backup, await orAborted(update(vaults, backup, signal), signal));
  }
  const folder = own.find(({ file }) => file.volume === volume)?.file.folder;
  const request = { place, volume, paperKey, signal, isCheck: true, own: folder };
  const results: RestoreRow[] = [];
  for (const row of await vaults.restores.run(request)) {
    const backup = own.find(({ file }) => file.folder === row.folder);
    if (backup?.file.incident && row.problems.length === 0) await backup.save({ incident: undefined });
    const updated = backup && updates.get(backup);
    const related = backup ?? vaults.backups.all.find(({ file }) => file.folder === row.folder);
    if (updated) results.push(withUpdate(row, backup, updated));
    else results.push(related && row.time ? await withAge(row, related, request) : row);
  }
  return results;
}

/** A vault's folder may be named through a symlink. */
function backupsAt(backups: readonly Backup[], place: VaultLocation): Backup[] {
  const same = backups.filter(({ file }) => isSameLocation(file.place, place));
  if (same.length > 0 || !("path" in place)) return same;
  const real = (path: string): string => localRealPath(path, false);
  return backups.filter(({ file }) => "path" in file.place && real(file.place.path) === real(place.path));
}

async function isWrittenHere(backup: Backup): Promise<boolean> {
  const isWriter = backup.access.mayWrite() && backup.file.memory.takenOverBy === undefined;
  return isWriter && await backup.replica() !== undefined;
}

async function update(vaults: VaultParts, backup: Backup, signal: AbortSignal): Promise<Update> {
  // The check reads every object anyway.
  const { incidents, gaps, hadChanges, trouble } = await flushAndSync(vaults, backup, { audit: 0 }, signal);
  // A node that does not answer is like one that is off: its changes are not this node's to deliver.
  const isMissing = ({ state }: Gap): boolean => state !== "unknown";
  const failure = trouble ? [`The vault could not be updated: ${trouble.reason}`] : [];
  return {
    missing: [...gaps.filter(isMissing).map(gapText), ...hadChanges ? failure : []],
    incidents: [
      ...incidents,
      ...gaps.filter((gap) => !isMissing(gap)).map(gapText),
      ...hadChanges ? [] : failure,
    ],
  };
}

function withUpdate(row: RestoreRow, backup: Backup, update: Update): RestoreRow {
  const standing = judgeVault(backup.row()).problems.filter(({ failsSync }) => failsSync);
  const incidents = [...update.incidents, ...row.incidents ?? []];
  return {
    ...row,
    ownVolume: backup.file.volume,
    isIntact: row.problems.length === 0,
    problems: [...row.problems, ...update.missing, ...standing.map(({ text }) => text)],
    ...incidents.length > 0 && { incidents },
  };
}

/** Warns of an outdated vault that this node does not write, such as a copy in a drawer. */
async function withAge(
  row: RestoreRow,
  backup: Backup,
  { place, paperKey, signal }: RestoreRequest,
): Promise<RestoreRow> {
  const { volume, folder } = backup.file;
  // A vault that fails just now must not cost the result of a long check.
  const head = await peekHead(backup.host, { place, folder }, paperKey, signal).catch(backup.host.onError);
  if (!head || !await orAborted(isOutdated(head, backup), signal)) return row;
  const isOwn = !backup.file.isRemoved && isSameLocation(backup.file.place, place);
  const command = isOwn ? `sync ${shellWord(volume)}` : `add ${shellWord(volume)} ${shellWord(row.vault)}`;
  const warning =
    `The vault is outdated: ${volume} on this node has later changes. lux9 vault ${command} stores them`;
  return { ...row, incidents: [...row.incidents ?? [], warning] };
}

async function isOutdated(head: Head, backup: Backup): Promise<boolean> {
  const store = await backup.replica();
  if (store === undefined) return false;
  await store.lag();
  const stored = new Map(head.vector);
  return (store.unrecorded?.().files ?? 0) > 0 ||
    store.index.authors().some(({ author, number }) => number > (stored.get(author)?.number ?? 0));
}

import { shellWord } from "../../../lib/text/shell_word.ts";
import type { BackupExclusions } from "../../../lib/backup_exclusions.ts";
import type { Tree } from "../../../9p/mod.ts";
import { volumeOf } from "../../../faces/client/control/mod.ts";
import { visible } from "../../../lib/text/escape.ts";
import { Exit, ignoreErrno } from "../../../os/mod.ts";
import type { FoundBackup, FoundBackups, RestoreRow } from "../../vaults/mod.ts";
import { checkFolder } from "../folders/folder_space.ts";
import type { FrontEnd } from "../front_end.ts";
import { askVaults, loadFormat } from "./client.ts";
import { backupText, chooseBackup, otherBackupWarning, separateBackupWarning } from "./earlier_backup.ts";
import type { Source } from "./find_source.ts";

/** The cache limit of a volume between its restore and the start of its thin folder, which ends the limit. */
const INTERIM_CACHE_BYTES = 100e6;
const CHECKED_EXCLUSIONS_MAX = 1000;
const SHOWN_MAX = 5;

/** A vault as the node's commands take it, and the paper key that the user has entered. */
export interface VaultAndKey {
  readonly vault: { readonly name: string; readonly path?: string; readonly settings?: object };
  readonly paperKey: string | undefined;
}

/** Finds the backup that `--take-over` continues for a folder that is not synced yet. */
export async function findEarlierBackup(
  ui: FrontEnd,
  tree: Tree,
  folder: string,
  { vault, paperKey }: VaultAndKey,
  { withoutMesh, exclude }: { withoutMesh?: boolean; exclude?: readonly string[] },
): Promise<FoundBackup> {
  if (paperKey === undefined) {
    throw new Exit("usage", "--take-over needs the paper key to find the earlier backup: add --key -");
  }
  const found = await findBackups(ui, tree, { vault, paperKey });
  const backup = chooseBackup(found, { folder, vault: vault.name });
  if (backup.isShared && !withoutMesh) {
    throw new Exit(
      "failed",
      visible(
        `A mesh stored ${backupText(backup)}. If it still exists, use lux9 join and lux9 subscribe. ` +
          "If it is gone, add --without-mesh",
      ),
    );
  }
  if (backup.exclusions === undefined && exclude === undefined) {
    ui.warn(
      "This backup does not record its exclusions, so the whole folder will be uploaded. " +
        "If you had excluded anything, press Ctrl-C now, and repeat the command with those --exclude options",
    );
  }
  return backup;
}

/** Restores the volume of the earlier backup, unless the node has it already. Returns the source with that volume. The folder is not touched. */
export async function restoreEarlierBackup(
  ui: FrontEnd,
  tree: Tree,
  source: Source,
  backup: FoundBackup,
  { vault, paperKey }: VaultAndKey,
  { json }: { json?: boolean },
): Promise<Source> {
  const entry = source.entry!;
  const volume = backup.volume ?? source.volume;
  const plan = { volume, backup: entry.backup };
  // A restore must not fail for a choice that the user made with the backup.
  const thin = await checkFolder(ui, tree, { ...entry, direction: "both", allowPlainCopy: true }, plan, {
    isQuiet: json,
  });
  ui.note(visible(`${entry.folder} continues the backup ${backupText(backup)}`));
  if (backup.volume === undefined) {
    await restore(ui, tree, backup, { vault, paperKey: paperKey!, volume, thin });
  }
  const [path] = (await volumeOf(tree, volume)).at;
  if (path === undefined) {
    throw new Exit("failed", `The backup's volume ${volume} is not mounted: mount it, and run this again`);
  }
  return { ...source, volume, entry: { ...entry, path, thin } };
}

/** The exclusions that the vault has recorded for a volume of this node. The newer of two disks may know of more than the older. */
export async function recordedExclusions(
  ui: FrontEnd,
  tree: Tree,
  volume: string,
  where: VaultAndKey,
): Promise<BackupExclusions | undefined> {
  const found = await findBackups(ui, tree, where);
  return found.exclusions?.find((one) => one.volume === volume)?.exclusions;
}

/** A vault gets the volume's history too, and so the files that the folder had sent there before they were excluded. */
export async function warnOfExcludedInVolume(
  ui: FrontEnd,
  tree: Tree,
  { entry, named, isNew }: Source,
): Promise<void> {
  if (entry?.backup === undefined || named === undefined || isNew) return;
  const excluded = named.survey.leftOut.filter(({ reason }) => reason === "excluded");
  const stored: string[] = [];
  for (const { path } of excluded.slice(0, CHECKED_EXCLUSIONS_MAX)) {
    if (await exists(tree, `${entry.path}/${path}`)) stored.push(`${entry.path}/${path}`);
  }
  if (stored.length === 0) return;
  const more = stored.length > SHOWN_MAX ? ` and ${stored.length - SHOWN_MAX} more` : "";
  ui.warn(
    visible(
      `The volume had these before they were excluded, so the vault gets them as history: ${
        stored.slice(0, SHOWN_MAX).join(", ")
      }${more}. To erase one here and in the vaults, run afterwards: lux9 volume purge ${
        shellWord(stored[0])
      }`,
    ),
  );
}

/** Warns if the vault has a backup that may be the folder's, and that this command does not continue. */
export async function warnOfEarlierBackup(
  ui: FrontEnd,
  tree: Tree,
  { volume, top, isNew }: Source,
  { vault: { name, path }, paperKey }: VaultAndKey,
  { isStored }: { isStored: boolean },
): Promise<void> {
  // Without a bucket's settings, which the node has by now.
  const found = await findBackups(ui, tree, { vault: { name, path }, paperKey });
  const about = { folder: top!, vault: name, volume, isNew, hasKey: paperKey !== undefined };
  const warning = (isStored ? otherBackupWarning : separateBackupWarning)(found, about);
  if (warning) ui.warn(warning);
}

function exists(tree: Tree, path: string): Promise<boolean> {
  return ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path)).then((found) => found !== undefined);
}

function findBackups(ui: FrontEnd, tree: Tree, where: VaultAndKey): Promise<FoundBackups> {
  return askVaults<FoundBackups>(ui, tree, { do: "find", ...where });
}

/** The volume of a thin folder may not fit the node's disk, so it gets only the names. */
async function restore(
  ui: FrontEnd,
  tree: Tree,
  { id }: FoundBackup,
  { vault, paperKey, volume, thin }: VaultAndKey & { paperKey: string; volume: string; thin?: boolean },
): Promise<void> {
  const recipient = await (await loadFormat()).paperRecipient(paperKey);
  const how = thin
    ? { do: "restore-bounded", bytes: INTERIM_CACHE_BYTES, recipient, takesOver: true }
    : { do: "restore" };
  const [row] = await askVaults<RestoreRow[]>(ui, tree, { ...how, vault, paperKey, volume: id, as: volume });
  if (row.at === undefined) {
    const advice = thin ? "" : `. If there is no room for the backup's history: ${ui.commandWith("--thin")}`;
    throw new Exit("failed", visible(`The backup was not taken over: ${row.problems.join("; ")}${advice}`));
  }
  // The folder supplies the current files that a damaged vault lacks.
  for (const text of [...row.incidents ?? [], ...row.problems]) {
    ui.warn(visible(`${volume} in ${row.vault}: ${text}`));
  }
}

/**
 * A volume that has recorded a backup folder, and has none now, is marked by a file in its directory: after `lux9 vault restore`,
 * or after the folder was removed. `lux9 folder add` then continues the backup, and does not sync the older state into the folder.
 */
import { BACKUP_EXCLUSIONS, type BackupExclusions } from "../../../lib/backup_exclusions.ts";
import { ignoreErrno, NineError, replaceFile, statIfThere } from "../../../os/mod.ts";

const FILE = "former-backup";
const EXCLUSIONS_FILE = "former-exclusions.json";
const FILLED_FILE = "filled-folder";

/** `folder` is the only folder that continues the backup. Without it, any folder does, as the path may differ on a new machine. */
export function markFormerBackup(volumeFolder: string, folder = ""): Promise<void> {
  return replaceFile(`${volumeFolder}/${FILE}`, folder);
}

export async function isFormerBackupOf(volumeFolder: string, folder: string): Promise<boolean> {
  const marked = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${volumeFolder}/${FILE}`));
  return marked === "" || marked === folder;
}

export async function unmarkFormerBackup(volumeFolder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(`${volumeFolder}/${FILE}`));
}

/** Keeps the exclusions of a restored backup until its volume gets a backup folder again. */
export function keepFormerExclusions(volumeFolder: string, exclusions: BackupExclusions): Promise<void> {
  return replaceFile(`${volumeFolder}/${EXCLUSIONS_FILE}`, JSON.stringify(exclusions));
}

export async function formerExclusions(volumeFolder: string): Promise<BackupExclusions> {
  const file = `${volumeFolder}/${EXCLUSIONS_FILE}`;
  const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(file));
  try {
    return text === undefined ? {} : BACKUP_EXCLUSIONS.parse(JSON.parse(text));
  } catch {
    // Without them, the backup would upload the files that it has always left out.
    throw new NineError(
      "EINVAL",
      `${file} is damaged, so the backup's exclusions are unknown: remove that file, and give them again with lux9 vault add --exclude`,
    );
  }
}

export async function forgetFormerExclusions(volumeFolder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], Deno.remove(`${volumeFolder}/${EXCLUSIONS_FILE}`));
}

/**
 * Notes whether the volume's folder was filled from it, as after `lux9 vault restore`. Such a folder is only as recent as the vault
 * that was restored. So when it takes over another vault, that vault's later changes are merged.
 */
export async function noteFilledFolder(volumeFolder: string, isFilled: boolean): Promise<void> {
  if (isFilled) await replaceFile(`${volumeFolder}/${FILLED_FILE}`, "");
  else await ignoreErrno(["ENOENT"], Deno.remove(`${volumeFolder}/${FILLED_FILE}`));
}

export function hasFilledFolder(volumeFolder: string): boolean {
  return statIfThere(`${volumeFolder}/${FILLED_FILE}`) !== undefined;
}

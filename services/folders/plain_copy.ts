/** A volume has a copy of its folder's files, so a new folder must not take them from an encrypted disk to a plain one unasked. */
import { ignoreErrno, isPresent, replaceFile } from "../../os/mod.ts";
import { encryptionOf } from "./encryption_of.ts";
import { isFormerBackupOf } from "./backups/former_backup.ts";
import { directoryIdOf, isSameFolder, knownFolders } from "./known_folders.ts";

const RESTORED_FILE = "restored";

/**
 * Whether the folder needs consent to be copied into the volume with this directory, which need not exist yet. A folder whose files
 * are there already needs none: one that the volume has had while it was encrypted, or one that gets a restored path. `hasPath` says if its path exists.
 */
export async function makesPlainCopy(
  folder: string,
  volumeFolder: string,
  hasPath: () => Promise<boolean>,
): Promise<boolean> {
  if (encryptionOf(folder) !== "encrypted" || encryptionOf(volumeFolder) !== "plain") return false;
  const id = await directoryIdOf(folder);
  const known = await knownFolders(volumeFolder);
  if (known.some((one) => one.isEncrypted && isSameFolder(one, folder, id))) return false;
  // The user has encrypted the folder since, and kept its path.
  if (known.some(({ entry }) => entry.folder === folder)) return true;
  // 0.7.0 marked only the restored volumes of backup folders.
  const isRestored = isPresent(`${volumeFolder}/${RESTORED_FILE}`) ||
    await isFormerBackupOf(volumeFolder, "");
  return !isRestored || !await hasPath();
}

export async function markRestored(volumeFolder: string): Promise<void> {
  await ignoreErrno(["ENOENT"], replaceFile(`${volumeFolder}/${RESTORED_FILE}`, ""));
}

/** The reason for a question or refusal, with the first remedy. */
export function plainCopyText(folder: string, home: string): string {
  return `${folder} is encrypted, and the data directory ${home} is not, so it would get a plain copy of the files. ` +
    "To keep them encrypted, first run lux9 down and lux9 home encrypt";
}

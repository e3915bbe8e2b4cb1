/** A backup remembers the synced folders that it has stored, so that it can report one that has left lux9.yaml. */
import { z } from "zod";
import { addExclusions, BACKUP_EXCLUSIONS, type BackupExclusions } from "../../../lib/backup_exclusions.ts";
import type { FolderEntry } from "../../folders/settings.ts";

/** Twice the number of folders that lux9.yaml may have. */
const REMEMBERED_MAX = 512;
/** Every update uploads the exclusions again. `vault add` allows no longer ones, but lux9.yaml does. */
const RECORDED_LENGTH_MAX = 200_000;

export const SOURCE_FOLDER = z.object({
  folder: z.string(),
  path: z.string(),
  direction: z.enum(["both", "receive-only", "send-only"]).optional(),
  thin: z.boolean().optional(),
  /** Kept so that the folder gets its exclusions back when it is added again. */
  backup: BACKUP_EXCLUSIONS.extend({ twoWay: z.boolean().optional() }).optional(),
  /** It no longer sends to the volume, and the user has not retired it. */
  isLost: z.boolean().optional(),
});
export type SourceFolder = z.infer<typeof SOURCE_FOLDER>;

/** The folders that a backup remembers from now on. `declared` are the folders of its volume in lux9.yaml. */
export function sourceFolders(
  remembered: readonly SourceFolder[],
  declared: readonly FolderEntry[],
): SourceFolder[] {
  const sending = declared.filter(({ direction }) => direction !== "receive-only");
  const added = sending.filter(({ folder }) => !remembered.some((one) => one.folder === folder));
  const lost = remembered.filter(({ folder, path, backup }) => {
    // An ordinary folder may change its direction. The status then names the changes that it keeps back.
    const isStillThere = (backup ? sending : declared).some((one) => one.folder === folder);
    const hasMoved = added.some((one) => one.path === path);
    return !isStillThere && !hasMoved;
  });
  return [
    ...sending.map(({ folder, path, direction, thin, backup }) => ({
      folder,
      path,
      direction,
      thin,
      backup,
    })),
    ...lost.map((one) => ({ ...one, isLost: true })),
  ].slice(0, REMEMBERED_MAX);
}

/** The exclusions that a vault records for a volume with these folders. Undefined unless exactly one is a backup folder. */
export function exclusionsOf(declared: readonly FolderEntry[]): BackupExclusions | undefined {
  const all = declared.flatMap(({ backup }) => backup ? [addExclusions({}, backup)] : []);
  return all.length === 1 && JSON.stringify(all[0]).length <= RECORDED_LENGTH_MAX ? all[0] : undefined;
}

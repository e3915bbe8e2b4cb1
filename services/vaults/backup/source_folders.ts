/** A backup remembers the synced folders that it has stored, so that it can report one that has left lux9.yaml. */
import { z } from "zod";
import type { FolderEntry } from "../../folders/settings.ts";

/** Twice the number of folders that lux9.yaml may have. */
const REMEMBERED_MAX = 512;

export const SOURCE_FOLDER = z.object({
  folder: z.string(),
  path: z.string(),
  direction: z.enum(["both", "receive-only", "send-only"]).optional(),
  thin: z.boolean().optional(),
  /** Kept so that the folder gets its exclusions back when it is added again. */
  backup: z.object({
    exclude: z.array(z.string()).optional(),
    excludeCaches: z.boolean().optional(),
    includeIgnored: z.array(z.string()).optional(),
    twoWay: z.boolean().optional(),
  }).optional(),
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

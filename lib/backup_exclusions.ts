/** The settings that decide what a backup folder leaves out. A vault records them, so that a takeover uploads nothing that was excluded. */
import { z } from "zod";

export const INCLUSIONS_MAX = 256;
export const EXCLUSIONS_MAX = 1000;

const TEXT = z.string().max(4095);

export const BACKUP_EXCLUSIONS = z.object({
  exclude: z.array(TEXT).max(EXCLUSIONS_MAX).optional(),
  excludeCaches: z.boolean().optional(),
  includeIgnored: z.array(TEXT).max(INCLUSIONS_MAX).optional(),
});
export type BackupExclusions = z.infer<typeof BACKUP_EXCLUSIONS>;

/** Adds `later` settings to `earlier` ones. Later patterns come last, where they can take back an earlier one. */
export function addExclusions(earlier: BackupExclusions, later: BackupExclusions): BackupExclusions {
  const exclude = [...new Set([...earlier.exclude ?? [], ...later.exclude ?? []])];
  const includeIgnored = [...new Set([...earlier.includeIgnored ?? [], ...later.includeIgnored ?? []])];
  return {
    ...exclude.length > 0 && { exclude },
    ...(earlier.excludeCaches || later.excludeCaches) && { excludeCaches: true },
    ...includeIgnored.length > 0 && { includeIgnored },
  };
}

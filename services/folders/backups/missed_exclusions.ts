import { escapeGlob } from "../../../lib/text/glob.ts";
import type { FolderHost } from "../namespace_access.ts";
import type { FolderEntry } from "../settings.ts";

/**
 * The exclusions that spell out a path which the backup has all the same. 0.4.0 stored `--exclude "~/Tax [2025]"` as it was
 * typed, and as a pattern that matches `Tax 2` instead.
 */
export async function missedExclusions(
  { namespace, call }: FolderHost,
  { path, backup }: FolderEntry,
): Promise<string[]> {
  const patterns = backup?.exclude ?? [];
  const missed: string[] = [];
  for (const pattern of patterns) {
    if (!/^\/[^\\]*\[[^\\]*$/.test(pattern) || patterns.includes(escapeGlob(pattern))) continue;
    // The folder's own state reports a volume that cannot be read.
    if (await namespace.walkPath(path + pattern, call).catch(() => undefined)) missed.push(pattern);
  }
  return missed;
}

/** Finds the directories that a user takes for a part of a backup because of a symlink, and that no backup has. */
import { dirname, resolve } from "node:path";
import { within } from "../../../lib/async/pause.ts";
import { isWithin } from "../../../os/mod.ts";
import { volumeAt } from "../namespace_access.ts";
import type { Declared } from "../nested_folders.ts";
import type { NodeFoldersOptions } from "../options.ts";
import { realPath } from "../real_path.ts";
import type { FolderRow } from "../settings.ts";
import type { OutsideLink } from "../sync/mod.ts";
import { namedPaths } from "./named_paths.ts";

/** A share that hangs must not hold up the status. */
const SHARE_MS = 2000;

/** `links` are those that the folder `own` has found in itself. */
export async function linkGaps(
  options: NodeFoldersOptions,
  own: Declared,
  links: readonly OutsideLink[],
  declared: readonly Declared[],
): Promise<Pick<FolderRow, "linkedFolders" | "redirectedPaths">> {
  const volume = await storedVolume(options, own);
  if (volume === undefined) return {};
  const redirected: OutsideLink[] = [];
  for (const { path, folder } of await namedPaths(`${options.volumes.folder}/${volume}`)) {
    if (!isWithin(folder, own.real)) continue;
    const target = await within(SHARE_MS, realPath(path, false));
    if (target === undefined || target === folder) continue;
    const info = await within(SHARE_MS, Deno.stat(target).catch(() => undefined));
    if (info?.isDirectory) redirected.push({ path, target });
    // A link to a disk that is not plugged in has no backup either. A link that was removed names nothing.
    const dangling = !info && await within(SHARE_MS, Deno.readLink(path).catch(() => undefined));
    const absent = dangling && await within(SHARE_MS, realPath(resolve(dirname(path), dangling), false));
    if (absent && absent !== folder) redirected.push({ path, target: absent });
  }
  const linkedFolders = await withoutBackup(options, links, declared);
  const redirectedPaths = await withoutBackup(options, redirected, declared);
  return {
    ...linkedFolders.length > 0 && { linkedFolders },
    ...redirectedPaths.length > 0 && { redirectedPaths },
  };
}

async function withoutBackup(
  options: NodeFoldersOptions,
  links: readonly OutsideLink[],
  declared: readonly Declared[],
): Promise<OutsideLink[]> {
  const gaps: OutsideLink[] = [];
  for (const link of links) if (!await isBackedUp(options, link.target, declared)) gaps.push(link);
  return gaps;
}

/** To lie inside a folder is not enough, since an exclusion or a mount point may keep the directory out of its volume. */
async function isBackedUp(
  options: NodeFoldersOptions,
  target: string,
  declared: readonly Declared[],
): Promise<boolean> {
  for (const one of declared) {
    if (!isWithin(target, one.real) || await storedVolume(options, one) === undefined) continue;
    const path = one.entry.path + target.slice(one.real.length);
    // Whatever the error, the volume is not known to have the directory.
    if (await options.namespace.walkPath(path, options.call).catch(() => undefined)) return true;
  }
  return false;
}

/** The folder's volume, if the folder sends to it and it has a vault. */
async function storedVolume(options: NodeFoldersOptions, { entry }: Declared): Promise<string | undefined> {
  const volume = entry.direction === "receive-only" ? undefined : await volumeAt(options, entry.path);
  return volume !== undefined && options.vaults.hasVault?.(volume) ? volume : undefined;
}

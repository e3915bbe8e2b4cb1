/** Finds the files that a user takes for a part of a backup because of a symlink or a mount, and that no backup has. */
import { dirname, resolve } from "node:path";
import { within } from "../../../lib/async/pause.ts";
import { isWithin } from "../../../os/mod.ts";
import { type Mounted, readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { spellingIn } from "../spellings.ts";
import { volumeAt } from "../namespace_access.ts";
import type { Declared } from "../backups/nested_folders.ts";
import type { NodeFoldersOptions } from "../options.ts";
import { realPath } from "../real_path.ts";
import type { FolderRow } from "../settings.ts";
import { otherShares } from "../sync/disk/linked_directory.ts";
import { isNamedCache } from "../sync/ignore/exclusions.ts";
import { mountHasFiles } from "../sync/links/user_data.ts";
import type { FolderStatus, OutsideLink } from "../sync/mod.ts";
import { namedPaths } from "./named_paths.ts";

/** A share that hangs must not hold up the status. */
const SHARE_MS = 2000;

/** The links and mounts are those that the folder `own` has found in itself. */
export async function linkGaps(
  options: NodeFoldersOptions,
  own: Declared,
  { outsideLinks: links = [], skippedMounts = [] }: Pick<FolderStatus, "outsideLinks" | "skippedMounts">,
  declared: readonly Declared[],
): Promise<Pick<FolderRow, "linkedFolders" | "redirectedPaths" | "skippedMounts" | "harmlessMounts">> {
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
  if (links.length + redirected.length + skippedMounts.length === 0) return {};
  const mounts = readMounts();
  const linkedFolders = await withoutBackup(options, links, declared, mounts);
  const redirectedPaths = await withoutBackup(options, redirected, declared, mounts);
  const lacking: string[] = [];
  for (const path of skippedMounts) {
    const target = `${own.real}/${path}`;
    // The volumes of the folders around a subvolume may still have the directory that was in its place.
    const others = declared.filter(({ real }) =>
      real === target || spellingIn(real, target, mounts) !== target
    );
    if (isNamedCache(path) || await isBackedUp(options, target, others, mounts)) continue;
    if (await mountHasFiles(target, otherShares(mounts, own.real))) lacking.push(path);
  }
  return {
    skippedMounts: lacking.length > 0 ? lacking : undefined,
    harmlessMounts: skippedMounts.length - lacking.length || undefined,
    ...linkedFolders.length > 0 && { linkedFolders },
    ...redirectedPaths.length > 0 && { redirectedPaths },
  };
}

async function withoutBackup(
  options: NodeFoldersOptions,
  links: readonly OutsideLink[],
  declared: readonly Declared[],
  mounts: readonly Mounted[],
): Promise<OutsideLink[]> {
  const gaps: OutsideLink[] = [];
  for (const link of links) if (!await isBackedUp(options, link.target, declared, mounts)) gaps.push(link);
  return gaps;
}

/** To lie inside a folder is not enough, since an exclusion or a mount point may keep the directory out of its volume. */
async function isBackedUp(
  options: NodeFoldersOptions,
  target: string,
  declared: readonly Declared[],
  mounts: readonly Mounted[],
): Promise<boolean> {
  for (const one of declared) {
    const inside = spellingIn(one.real, target, mounts);
    if (inside === undefined || await storedVolume(options, one) === undefined) continue;
    const path = one.entry.path + inside.slice(one.real.length);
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

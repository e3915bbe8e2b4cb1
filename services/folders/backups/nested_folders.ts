import { isWithin } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { spellingsOf } from "../spellings.ts";
import { type FolderHost, foldersInVolume, volumeAt } from "../namespace_access.ts";
import type { FolderEntry } from "../settings.ts";

/** A synced folder that lies inside a backup folder. `top` is its directory in its own volume: "" or `/a/b`. */
export interface NestedFolder {
  readonly folder: string;
  readonly top: string;
  /** The backup folder, its volume, and the inner folder's directory in that volume. */
  readonly outer: { readonly folder: string; readonly volume: string; readonly top: string };
}

export interface Declared {
  readonly entry: FolderEntry;
  /** The folder's path without symlinks. */
  readonly real: string;
}

/** The folders of a volume that are inside a backup folder with a vault. Of several such backup folders, the nearest counts. */
export async function nestedFolders(
  host: FolderHost,
  volume: string,
  declared: readonly Declared[],
  hasVault: (volume: string) => boolean,
): Promise<NestedFolder[]> {
  const backups = declared.filter(({ entry }) => entry.backup && entry.direction !== "receive-only")
    .sort((a, b) => b.real.length - a.real.length);
  const found: NestedFolder[] = [];
  const mounts = backups.length > 0 && declared.length > 1 ? readMounts() : [];
  for (const inner of declared) {
    const spellings = spellingsOf(inner.real, mounts);
    for (const { entry, real } of backups.filter((one) => one !== inner)) {
      const inside = spellings.find((path) => isWithin(path, real));
      if (inside === undefined) continue;
      const outerVolume = await volumeAt(host, entry.path);
      if (outerVolume === undefined || !hasVault(outerVolume)) continue;
      const [own] = await foldersInVolume(host, volume, [inner.entry]);
      const [outer] = own ? await foldersInVolume(host, outerVolume, [entry]) : [];
      if (outer === undefined) continue;
      const top = outer.path + inside.slice(real.length);
      found.push({
        folder: own.folder,
        top: own.path,
        outer: { folder: entry.folder, volume: outerVolume, top },
      });
      break;
    }
  }
  return found;
}

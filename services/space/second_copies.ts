import { isWithin } from "../../os/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import type { FolderEntry } from "../folders/settings.ts";
import { measureVolume } from "./measure_volume.ts";

/** The ordinary folders of a volume that is mounted `at` these paths, and the bytes that each would free as a thin one. */
export async function secondCopies(
  store: VolumeStore,
  at: readonly string[],
  folders: readonly FolderEntry[],
): Promise<{ folder: string; bytes: number }[]> {
  const copies = [];
  for (const { folder, path, thin, paused } of folders) {
    const root = at.find((place) => isWithin(path, place));
    if (root === undefined || thin || paused || store.cache.isBounded) continue;
    const { thinBytes, storedBytes } = await measureVolume(store, path.slice(root.length), false);
    copies.push({ folder, bytes: Math.min(thinBytes, storedBytes) });
  }
  return copies;
}

import type { Tree } from "../../9p/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { isWithin } from "../../os/mod.ts";
import { realPath } from "../folders/real_path.ts";
import type { FolderRow } from "../folders/settings.ts";

/** A served folder may be on a disk that hangs. */
const ANSWER_MS = 2000;

/**
 * Finds the synced folder that sends each of these paths of the machine to a volume. To lie inside a folder is not enough,
 * since an exclusion, an ignore rule or a mount point may keep the path out. So it is looked up in the volume.
 */
export async function syncedPaths(
  tree: Tree,
  paths: readonly string[],
  folders: readonly FolderRow[] = [],
): Promise<Map<string, string>> {
  // A backup folder comes first, since a folder inside it may have no vault.
  const sending = folders.filter(({ direction }) => direction !== "receive-only")
    .sort((a, b) => a.folder.length - b.folder.length);
  async function folderOf(path: string): Promise<string | undefined> {
    const real = await realPath(path, false);
    for (const { folder, path: top } of sending) {
      const realFolder = await realPath(folder, false);
      if (!isWithin(real, realFolder)) continue;
      // Whatever the error, the volume is not known to have the path.
      if (await tree.stat(top + real.slice(realFolder.length)).catch(() => undefined)) return folder;
    }
  }
  const found = await Promise.all(paths.map((path) => within(ANSWER_MS, folderOf(path))));
  return new Map(paths.flatMap((path, i) => found[i] === undefined ? [] : [[path, found[i]]]));
}

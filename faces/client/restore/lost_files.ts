import { volumeOf } from "../control/mod.ts";
import { differencesOf } from "../history/mod.ts";
import type { Files } from "../files/mod.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { STORED_BYTES_MAX } from "../../../state/store/thin_rows.ts";

export const LOST_REASON = "The folder is thin, and no connected node or vault has this file";

/**
 * Removes those of the restored files whose only contents were deleted with them in a thin folder, and returns their paths.
 * A directory comes back in one step, and such names would keep every folder and backup incomplete.
 */
export async function removeLostFiles(
  files: Files,
  created: readonly string[],
): Promise<Set<string>> {
  const { tree } = files;
  const lost = new Set<string>();
  for (const path of created) {
    const info = await files.find(path, { follow: false });
    if (info?.type !== "file" || info.size <= STORED_BYTES_MAX) continue;
    await using file = await tree.open(path);
    if (await ignoreErrno(["EIO"], file.read(0, new Uint8Array(1))) !== undefined) continue;
    await files.remove(path, { ifMatch: info.etag === undefined ? undefined : [info.etag] });
    lost.add(path);
  }
  return lost;
}

/** The same for the files that an atomic restore has added below `inside` since the moment `before`. */
export async function removeLostSince(
  files: Files,
  volume: string,
  before: string,
  inside: string,
): Promise<Set<string>> {
  const { folderBytes, at: [root] } = await volumeOf(files.tree, volume);
  if (folderBytes === undefined || root === undefined) return new Set();
  const added = (await differencesOf(files.tree, volume, before, "@now"))
    .filter(({ kind, path }) => kind === "added" && isWithin(path, inside));
  return await removeLostFiles(files, added.map(({ path }) => root + path));
}

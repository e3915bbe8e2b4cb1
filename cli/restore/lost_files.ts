import { volumeOf } from "../../faces/client/control/mod.ts";
import type { Files } from "../../faces/files/mod.ts";
import { unless } from "../../os/mod.ts";
import { STORED_BYTES_MAX } from "../../state/store/thin_rows.ts";

/**
 * Removes those of the restored files whose only contents were deleted with them in a thin folder, and returns their paths.
 * A directory comes back in one step, and such names would keep every folder and backup incomplete.
 */
export async function removeLostFiles(
  files: Files,
  volume: string,
  created: readonly string[],
): Promise<Set<string>> {
  const { tree } = files;
  const lost = new Set<string>();
  if ((await volumeOf(tree, volume)).folderBytes === undefined) return lost;
  for (const path of created) {
    const info = await files.find(path, { follow: false });
    if (info?.type !== "file" || info.size <= STORED_BYTES_MAX) continue;
    await using file = await tree.open(path);
    if (await unless(["EIO"], file.read(0, new Uint8Array(1))) !== undefined) continue;
    await files.remove(path, { ifMatch: info.etag === undefined ? undefined : [info.etag] });
    lost.add(path);
  }
  return lost;
}

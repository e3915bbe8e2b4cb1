import type { Tree } from "../../9p/mod.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { folderGap, type Gap, gapText } from "../../lib/stages/mod.ts";
import { ignoreErrno, isWithin, reasonOf } from "../../os/mod.ts";
import { visible, warn } from "../base/output.ts";
import { type FolderRow, foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";

/**
 * Brings the changes of a volume's synced folders into it, before a state of it is kept. Warns of those that may be
 * missing. Returns false if an error is the cause, and not a state such as a pause.
 */
export async function flushFolders(tree: Tree, volume: string): Promise<boolean> {
  const sending = (await ignoreErrno(["EACCES"], foldersOf(tree)) ?? []).filter(({ direction }) =>
    direction !== "receive-only"
  );
  if (sending.length === 0) return true;
  let hasFailed = false;
  const places = (await volumesOf(tree)).find(({ name }) => name === volume)?.at ?? [];
  for (const { folder, path } of sending) {
    if (!places.some((place) => isWithin(path, place))) continue;
    const { gap, reason } = await flushFolder(tree, folder);
    if (reason) warn(visible(`The latest changes in ${folder} may be missing: ${reason}`));
    if (gap?.state === "failing" || gap?.state === "incomplete") hasFailed = true;
  }
  return !hasFailed;
}

/** Scans one folder. With a `reason`, its latest changes may be missing. */
export async function flushFolder(
  tree: Tree,
  folder: string,
): Promise<{ row?: FolderRow; gap?: Gap; reason?: string }> {
  const failure = await orderFolder(tree, ["scan", folder]).catch(reasonOf);
  const row = (await foldersOf(tree)).find((one) => one.folder === folder);
  const gap = row && folderGap(row);
  // A folder that is behind after a scan has only changed again since.
  const reason = gap && gap.state !== "behind" ? gapText(gap) : failure;
  return { row, gap, reason: reason || undefined };
}

import { ignoreErrnoSync } from "../../../../os/mod.ts";
import { hasFiles } from "../backup/has_files.ts";
import { CLOSED_MODE, isClosed, modesOnDisk } from "../disk/closed_folder.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { FolderSpec } from "../types.ts";

interface NewFolder extends Pick<FolderSpec, "direction"> {
  /** The directory on the machine. */
  readonly root: string;
  /** The node has just made that directory. */
  readonly isMade: boolean;
  readonly tree: TreeCalls;
}

/**
 * Closes one side of a folder to other users if the other side is closed. It runs before the first file is copied, since
 * history keeps the modes of its time.
 *
 * A side that has files already keeps its mode, because other users or a web server may rely on it. The exception is a directory
 * of the tree that is about to get the files of a folder whose own mode is private.
 */
export async function keepPrivate({ root, isMade, tree, direction }: NewFolder): Promise<void> {
  const onDisk = modesOnDisk(root);
  const isPrivate = isClosed([onDisk[0]]);
  const isTreeEmpty = async () => (await tree.list("")).size === 0;
  if (isClosed(await tree.modes())) {
    if (direction === "send-only" || isPrivate || await hasFiles(root)) return;
    // The tree may have been closed for the sake of this very folder.
    if (!isMade && isClosed(onDisk) && await isTreeEmpty()) return;
    // FAT has no modes, and a folder that belongs to another user is that user's to close.
    ignoreErrnoSync(["EPERM", "EOPNOTSUPP", "ENOSYS"], () => Deno.chmodSync(root, onDisk[0] & 0o7700));
  } else if (direction !== "receive-only" && isClosed(onDisk)) {
    if (isPrivate && await hasFiles(root) || await isTreeEmpty() && !isMade) await tree.setMode(CLOSED_MODE);
  }
}

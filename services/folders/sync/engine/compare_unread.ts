import { ignoreErrno } from "../../../../os/mod.ts";
import { syncAttributes } from "./attributes.ts";
import type { Pass } from "./pass.ts";
import type { Name, Seen } from "./seen.ts";
import { sendFile } from "./send/send.ts";
import { equalBlocks } from "./tree_block.ts";
import { blockCount, changedMeanwhile } from "../entry.ts";

/**
 * Decides about a file whose base has no hashes, because `adoptTree` has not read the tree's file. The folder's file is sent
 * unless the two are equal. Absent contents are compared by the ids of their chunks, so nothing is downloaded.
 */
export async function compareUnread(pass: Pass, name: Name, local: Seen, remote: Seen): Promise<void> {
  // EIO: the volume has lost the contents, and the folder's file replaces them.
  const isEqual = local.entry.size === remote.entry.size &&
    await ignoreErrno(["EIO"], hasEqualBlocks(pass, name.path, local, remote));
  if (isEqual) return await syncAttributes(pass, name, local, remote);
  // A patch would need the old contents.
  await sendFile(pass, name, { ...local, changed: undefined }, remote);
}

async function hasEqualBlocks(pass: Pass, path: string, local: Seen, remote: Seen): Promise<boolean> {
  const { disk, tree } = pass.options;
  // A volume that should have all contents, and lacks these, gets them by the send.
  if (!remote.isAbsent && await tree.loadLacking(path)) return false;
  using file = disk.open(path);
  const equal = await equalBlocks(pass, path, remote.entry, file);
  if (file.stat().stamp !== local.entry.stamp) throw changedMeanwhile(path);
  return equal.length === blockCount(remote.entry.size);
}

import { ignoreErrno } from "../../../../os/mod.ts";
import { noteUndoneEdit } from "../bases/undone_edits.ts";
import { hashOf } from "../entry.ts";
import { Look } from "../pending/marks.ts";
import type { Undone } from "../tree/undone_arrival.ts";
import { gitPathOf } from "./git/git.ts";
import type { Pass } from "./pass.ts";
import type { Name, Seen } from "./seen.ts";
import { sendFile } from "./send/send.ts";

/**
 * Sends the folder's file in place of the tree's. If it undoes an incoming edit that a program has read, that may be meant, and
 * is only reported. An unread edit is kept. It is not merged, because a script may mean to overwrite the file.
 *
 *     Tree: adds "milk" to list.txt, which arrives in the folder
 *     Folder: an editor that has not reloaded list.txt adds "tea"
 *     Both show: list.txt with "tea", and list.txt.conflict-… with "milk"
 */
export async function sendSave(pass: Pass, name: Name, local: Seen, remote: Seen): Promise<void> {
  const { path } = name;
  const { tree, index, replacer, mark } = pass.options;
  const undone = await undoneArrival(pass, name, local);
  if (undone === "unread" && await isInReach(pass, path, remote)) {
    const aside = replacer.conflictPath(path);
    await pass.sendNow({ op: "rename", from: path, path: aside });
    index.forget(path);
    mark(aside, Look.ALL);
    return await sendFile(pass, { ...name, tree: undefined, base: undefined }, local, undefined);
  }
  const version = undone && await tree.keepVersion(path);
  if (version !== undefined) noteUndoneEdit(index, path, version, Date.now());
  await sendFile(pass, name, local, remote);
}

/** Defined if the folder's file undoes the edit that arrived with its base. */
export async function undoneArrival(
  pass: Pass,
  { path, base }: Name,
  local: Seen,
): Promise<Undone | undefined> {
  const { tree, direction, only, reads } = pass.options;
  // git returns its own files to earlier contents all the time.
  if (!base?.replaced || direction !== "both" || only !== undefined || gitPathOf(pass, path)) return;
  const saved = { digest: hashOf(local.hashes!), bytes: local.bytes };
  return await tree.undoneArrival(path, { ...base, isRead: reads.has(base) }, saved);
}

/** In a thin folder, the save may have overwritten the only copy of a version. A conflict file without contents would never sync. */
async function isInReach(pass: Pass, path: string, { entry, isAbsent }: Seen): Promise<boolean> {
  return !isAbsent || await ignoreErrno(["EIO"], pass.readBlock(path, entry, 0)) !== undefined;
}

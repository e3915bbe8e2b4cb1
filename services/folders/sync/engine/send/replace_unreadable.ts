import { Errno, NineError } from "../../../../../os/mod.ts";
import { Unconfirmed } from "../../pending/backlog.ts";
import type { Pass } from "../pass.ts";
import type { Name, Seen } from "../seen.ts";
import { sendFile } from "./send.ts";
import { isInFolder } from "../tree_block.ts";

/**
 * Sends the folder's changed file in place of one whose contents the volume cannot get, as after a restore from a damaged
 * vault. Any other failure is thrown again.
 *
 * The contents may only be out of reach, and may be an edit that this folder has not seen. So the user has to confirm, unless
 * the folder has had these contents. A volume that fetches on demand always asks, since it lacks contents by design.
 */
export async function replaceUnreadable(
  pass: Pass,
  name: Name,
  local: Seen,
  failure: unknown,
): Promise<void> {
  const { path, base } = name;
  const { tree, backlog, direction } = pass.options;
  if (!(failure instanceof NineError) || failure.errno !== Errno.EIO) throw failure;
  if (local.hashes === base?.hashes || direction === "receive-only") throw failure;
  const remote = await tree.loadLacking(path);
  if (remote === undefined) throw failure;

  const { entry, isAbsent } = remote;
  const isAsBase = base?.tree.id === entry.id && base.tree.version === entry.version;
  const mayReplace = backlog.released.has(path) ||
    await pass.options.thin.hasSent(path, entry, local.entry.mtime) ||
    !isAbsent && (isAsBase || entry.size === local.entry.size && await isInFolder(pass, path, entry));
  if (!mayReplace) throw new Unconfirmed("replace unreadable", failure.message);
  // A patch would need the old contents.
  await sendFile(pass, name, { ...local, changed: undefined }, remote);
}

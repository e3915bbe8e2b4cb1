import { askedFolders } from "../history/mod.ts";
import { restoreAsOwner } from "./atomic_restore.ts";
import type { RestoreContext } from "./context.ts";
import { type Restore, restore, type Restored } from "./restore.ts";
import { ignoreErrno } from "../../../os/mod.ts";

/** The exact restore of `POST /restore`. Scripts rely on it while a folder is paused, so a folder's obstacle is reported and stops nothing. */
export async function restoreVersion(
  { files, isOwner }: Pick<RestoreContext, "files" | "isOwner">,
  request: Restore,
): Promise<Restored> {
  const { path } = request;
  // The restore has its own refusals for a wrong path or user.
  const settle = () =>
    ignoreErrno(["EACCES", "EOPNOTSUPP", "ENODATA"], askedFolders(files.tree).settle(path, {}));
  await settle();
  const restored = await (isOwner ? restoreAsOwner(files, request) : restore(files, request));
  const obstacle = await settle();
  if (obstacle !== undefined) {
    restored.skipped.push({ path, reason: `Only the volume is restored: ${obstacle}` });
  }
  return restored;
}

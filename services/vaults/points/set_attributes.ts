import { MACHINES_OWN } from "../../../9p/client/copy/keep.ts";
import type { CopyFile } from "../../../9p/client/copy/side.ts";
import { S } from "../../../9p/qid.ts";
import {
  ACCESS_ACL,
  forOtherGroup,
  isAcl,
  isPrivileged,
  modeWithoutAcl,
  withoutPrivileges,
} from "../../../lib/rights/mod.ts";
import type { Entry } from "../archive/entry.ts";

/**
 * Gives a new file the owner, attributes, mode and time of an entry. What cannot be set goes to `onLost`, and widens nobody's access.
 * File systems refuse with errors of their own choice, so only `checkRefusal` makes one a failure, by throwing it.
 */
export async function setAttributes(
  file: CopyFile,
  entry: Entry,
  onLost: (what: string) => void,
  checkRefusal?: (thrown: unknown) => Promise<void>,
): Promise<void> {
  const succeeds = (change: Promise<void>): Promise<boolean> =>
    change.then(() => true, async (thrown) => {
      await checkRefusal?.(thrown);
      return false;
    });
  const { uid, gid, mtime } = entry;
  const isLink = (entry.mode & S.IFMT) === S.IFLNK;
  const modeAndTimes = (mode: number) => ({ mode: isLink ? undefined : mode & 0o7777, atime: mtime, mtime });
  if (entry.xattrs.size === 0 && await succeeds(file.change({ uid, gid, ...modeAndTimes(entry.mode) }))) {
    return;
  }
  // The owner comes first, as a change of it takes capabilities away.
  let { mode, xattrs } = await setOwner(file, entry, onLost, succeeds);
  // An ACL and the mode come last, as they may take away the right to write attributes.
  for (const [name, value] of [...xattrs].sort(([a], [b]) => Number(isAcl(a)) - Number(isAcl(b)))) {
    if (MACHINES_OWN.has(name) || await succeeds(file.setXattr(name, value))) continue;
    if (name === ACCESS_ACL) {
      mode = modeWithoutAcl(mode, value);
      onLost("its ACL, so other users may have less access");
    } else onLost(`its attribute ${JSON.stringify(name)}`);
  }
  if (await succeeds(file.change(modeAndTimes(mode)))) return;
  // FAT has no modes, and the contents matter more.
  onLost("its mode");
  if (!await succeeds(file.change({ mtime }))) onLost("its time");
}

/** Returns the mode and attributes that are safe with the owner and group that the file has got. */
async function setOwner(
  file: CopyFile,
  entry: Entry,
  onLost: (what: string) => void,
  succeeds: (change: Promise<void>) => Promise<boolean>,
): Promise<Pick<Entry, "mode" | "xattrs">> {
  const { uid, gid } = entry;
  if (await succeeds(file.change({ uid, gid }))) return entry;
  const now = await file.attr();
  const hasOwner = now.uid === uid || await succeeds(file.change({ uid }));
  const hasGroup = now.gid === gid || await succeeds(file.change({ gid }));
  if (hasOwner && hasGroup) return entry;
  if (!hasOwner) onLost(`its owner ${uid}`);
  if (!hasGroup) onLost(`its group ${gid}, so its new group has no more access than others`);
  if (isPrivileged(entry)) onLost("its setuid, setgid or capabilities, which need its owner and group");
  return hasGroup ? withoutPrivileges(entry) : forOtherGroup(withoutPrivileges(entry));
}

import { S } from "../../qid.ts";
import { ignoreErrno, reasonOf } from "../../../os/mod.ts";
import type { Change } from "../../server/file_server.ts";
import type { CopyAttr, CopyFile } from "./side.ts";

/** Called for each attribute that could not be preserved, such as `its owner alice`. */
export type OnLost = (what: string, reason: string) => void;

/** Attributes that each machine sets for its own files. */
export const MACHINES_OWN: ReadonlySet<string> = new Set([
  "security.selinux",
  "security.evm",
  "security.ima",
]);

/**
 * Gives a new file owner, attributes, mode and times of its source, as `cp -a` does. A program that does not
 * get its owner does not stay setuid. Failures go to `onLost`, and the rest is still preserved.
 */
export async function keepAll(
  made: CopyFile,
  source: Pick<CopyFile, "xattrs">,
  attr: Pick<CopyAttr, "mode" | "uid" | "gid" | "atime" | "mtime">,
  onLost: OnLost,
  signal?: AbortSignal,
): Promise<void> {
  const { uid, gid, atime, mtime } = attr;
  const isLink = (attr.mode & S.IFMT) === S.IFLNK;
  const rest = (mode: number): Change => ({ ...(isLink ? {} : { mode }), atime, mtime });
  const xattrs = await source.xattrs(signal);
  for (const name of MACHINES_OWN) xattrs.delete(name);
  if (xattrs.size === 0) {
    try {
      return await made.change({ uid, gid, ...rest(attr.mode & 0o7777) }, signal);
    } catch (thrown) {
      if (signal?.aborted) throw thrown;
    }
  }
  // The owner first, as a change of it takes capabilities away; the mode last, as it may take away the right to write.
  const isOwned = await keepOwner(made, attr, onLost, signal);
  for (const [name, value] of xattrs) {
    try {
      await made.setXattr(name, value, signal);
    } catch (thrown) {
      if (signal?.aborted) throw thrown;
      onLost(`its attribute ${JSON.stringify(name)}`, reasonOf(thrown));
    }
  }
  await made.change(rest(attr.mode & (isOwned ? 0o7777 : 0o1777)), signal);
}

/** Whether the file has the owner and the group that it is to have. */
async function keepOwner(
  made: CopyFile,
  { uid, gid }: Pick<CopyAttr, "uid" | "gid">,
  onLost: OnLost,
  signal?: AbortSignal,
): Promise<boolean> {
  let reason = "";
  for (const change of [{ uid, gid }, { gid }]) {
    try {
      await made.change(change, signal);
      if ("uid" in change) return true;
    } catch (thrown) {
      if (signal?.aborted) throw thrown;
      reason ||= reasonOf(thrown);
    }
  }
  const now = await made.attr(signal);
  if (now.uid === uid && now.gid === gid) return true;
  onLost(now.uid === uid ? `its group ${gid}` : `its owner ${uid}`, reason);
  return false;
}

/** Removes access lists that the new file inherited from its directory. */
export async function dropInherited(made: CopyFile, signal?: AbortSignal): Promise<void> {
  for (const name of ["system.posix_acl_access", "system.posix_acl_default"]) {
    await ignoreErrno(["ENODATA", "EOPNOTSUPP"], made.setXattr(name, null, signal));
  }
}

import { isSameFile } from "../../identity.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { S } from "../../qid.ts";
import type { CopySide } from "./side.ts";

/** A path on one end of a copy. */
export interface CopyLocation {
  readonly side: CopySide;
  readonly path: string;
}

/**
 * Whether two places are one file, also by two names of it. Undefined where that is not known. `follow`: of what a link at
 * `source` leads to.
 */
export async function isSameLocation(
  source: CopyLocation,
  target: CopyLocation,
  follow?: boolean,
  signal?: AbortSignal,
): Promise<boolean | undefined> {
  if (source.side === target.side && source.path === target.path) return true;
  const [one, other] = await Promise.all([
    source.side.identity(source.path, follow, signal),
    target.side.identity(target.path, false, signal),
  ]);
  return isSameFile(one, other);
}

const LEADS_NOWHERE = ["ELOOP", "ENOTDIR", "EACCES"] as const;

/** Whether `source` is a symbolic link that leads to the file `target`. In that file's place it would destroy it. */
export async function isLinkTo(
  source: CopyLocation,
  target: CopyLocation,
  signal?: AbortSignal,
): Promise<boolean> {
  const link = await source.side.stat(source.path, false, signal);
  if (!link || (link.mode & S.IFMT) !== S.IFLNK) return false;
  const [linked, there] = await Promise.all([
    ignoreErrno(LEADS_NOWHERE, source.side.stat(source.path, true, signal)),
    target.side.stat(target.path, false, signal),
  ]);
  if (!linked || !there) return false;
  return await isSameLocation(source, target, true, signal) ?? linked.id === there.id;
}

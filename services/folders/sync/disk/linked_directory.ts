import { isWithin, joinPath } from "../../../../os/mod.ts";
import type { Mounted } from "../../../../servers/host/mounts/mount_table.ts";

/** The types of file systems whose server may never answer. */
const SHARE_TYPE = /^(nfs|cifs|smb|9p$|ceph$|afs$|autofs$|fuse($|\.))/;
/** As in path_resolution(7). */
const LINKS_MAX = 40;

/** The mount points of network shares, except for the one that has `folder`. */
export function otherShares(mounts: readonly Mounted[], folder: string): Set<string> {
  const shares = mounts.filter(({ type, path }) => SHARE_TYPE.test(type) && !isWithin(folder, path));
  return new Set(shares.map(({ path }) => path));
}

/** The mount point of the network share that has the real path `folder`, or undefined if that is on a local disk. */
export function shareOf(mounts: readonly Mounted[], folder: string): string | undefined {
  const mount = mounts.findLast(({ path }) => isWithin(folder, path));
  return mount && SHARE_TYPE.test(mount.type) ? mount.path : undefined;
}

/**
 * The real path of the directory to which a symlink in the real directory `dir` leads, or undefined if it leads to none. A path on
 * one of the `shares` is returned unchecked, because a share that hangs must not stop the backup of another folder.
 */
export function linkedDirectory(
  dir: string,
  target: string,
  shares: ReadonlySet<string>,
): string | undefined {
  return linkedPath(dir, target, shares, false);
}

/** Like `linkedDirectory`, but with `mayBeFile` the link may also lead to a regular file. */
export function linkedPath(
  dir: string,
  target: string,
  shares: ReadonlySet<string>,
  mayBeFile = true,
): string | undefined {
  let at = dir;
  const names: string[] = [];
  function follow(text: string): void {
    if (text.startsWith("/")) at = "/";
    names.unshift(...text.split("/"));
  }
  follow(target);
  try {
    for (let links = 1; names.length > 0;) {
      const next = joinPath(at, names.shift()!);
      if (shares.has(next)) return joinPath(next, ...names);
      const { isSymlink, isDirectory, isFile } = Deno.lstatSync(next);
      if (isDirectory || isFile && mayBeFile && names.length === 0) at = next;
      else if (isSymlink && ++links <= LINKS_MAX) follow(Deno.readLinkSync(next));
      else return undefined;
    }
  } catch {
    // A target that is missing or out of reach is no folder that could be added to a backup.
    return undefined;
  }
  return at;
}

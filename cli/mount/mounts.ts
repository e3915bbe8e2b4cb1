import { pollUntil } from "../../lib/async/poll.ts";
import { joinPath, resolvePath } from "../../os/mod.ts";
import { type Mounted, readMounts } from "../../servers/host/mounts/mount_table.ts";

/**
 * The folder's path without symlinks, as the kernel lists it. A mount on it is not accessed, since a dead server would
 * hang. A path that does not resolve is unchanged.
 */
export function realFolder(folder: string): string {
  const path = resolvePath(folder);
  try {
    const inRealParent = joinPath(Deno.realPathSync(joinPath(path, "..")), path.slice(path.lastIndexOf("/")));
    return mountedAt(inRealParent) ? inRealParent : Deno.realPathSync(inRealParent);
  } catch {
    return path;
  }
}

/** The topmost mount on the folder; undefined if it is no mount point. `folder` is a `realFolder`. */
export function mountedAt(folder: string): Mounted | undefined {
  return readMounts().findLast((mount) => mount.path === folder);
}

/** Whether it is of a kind that `lux9 mount` makes and `lux9 umount` takes off. */
export function isOurs({ type }: Mounted): boolean {
  return isFuse({ type }) || type === "9p";
}

export function isFuse({ type }: Pick<Mounted, "type">): boolean {
  return type === "fuse" || type.startsWith("fuse.");
}

/** Waits until the folder is mounted, or is not; false after `ms`. */
export async function waitForMount(folder: string, wanted: boolean, ms: number): Promise<boolean> {
  return await pollUntil(
    { timeoutMs: ms, intervalMs: 20 },
    () => (mountedAt(folder) !== undefined) === wanted,
  );
}

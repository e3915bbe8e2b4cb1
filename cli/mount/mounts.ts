import { pollUntil } from "../../lib/async/poll.ts";
import { type Mounted, mountedAt } from "../../servers/host/mounts/mount_table.ts";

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

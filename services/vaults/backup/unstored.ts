import { hash } from "node:crypto";
import type { VolumeStore } from "../../../state/volume/mod.ts";
import { type Head, longestRetention } from "../head/mod.ts";
import { snapshotsDigest } from "../job/mod.ts";
import type { BackupFile } from "../backup_file.ts";

/** Whether the replica has anything that the vault lacks. `store` is undefined while the volume is closed. */
export function hasUnstoredChanges(
  store: VolumeStore | undefined,
  memory: BackupFile["memory"],
  mayWrite: boolean,
): boolean {
  const { head, snapshots = "" } = memory;
  if (head?.checkpoint === undefined) return true;
  if (store === undefined) return false;
  const stored = new Map(head.vector);
  const { index } = store;
  return index.applied < store.log.last || (store.unrecorded?.().files ?? 0) > 0 ||
    index.authors().some(({ author, number }) => number > (stored.get(author)?.number ?? 0)) ||
    mayWrite && (!store.mode.isOnDemand || store.cache.isBounded) &&
      snapshotsDigest(store) !== snapshots;
}

/** Whether the replica keeps its history longer than the vault does. */
export function hasLongerRetention({ retention }: VolumeStore, head: Head | undefined): boolean {
  const stored = head?.retention;
  return stored !== undefined &&
    JSON.stringify(longestRetention(retention, stored)) !== JSON.stringify(stored);
}

/** Identifies the list of contents that the vault lacks. Undefined if it lacks none. */
export function lackingDigest(head: Head | undefined): string | undefined {
  return head?.lacking.length ? hash("sha256", head.lacking.map(({ id }) => id).join(), "hex") : undefined;
}

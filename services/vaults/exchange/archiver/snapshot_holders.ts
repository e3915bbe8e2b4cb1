/**
 * Keeps track of which replicas have each snapshot. A snapshot's restore point lists them as its *holders*, and stays until
 * all of them have removed the snapshot. So one replica's removal never costs another replica its backup.
 */
import type { ArchiveTable, NewPoint, ReplicaTree } from "../../archive/mod.ts";
import type { Memory } from "../../head/mod.ts";
import { UNKNOWN_HOLDER } from "../recover_points.ts";

/** A state of the replica that can become a restore point: its tree after the transaction `seq`. */
export interface ReplicaState extends Pick<NewPoint, "timeMs" | "snapshot"> {
  readonly seq: number;
}

/**
 * Adds the replica to the holders of the stored snapshots that it has, and removes it from those that it has deleted.
 * Returns the replica's snapshots that have no restore point yet.
 *
 * A missing snapshot counts as deleted only if the replica had it at its last update, which `recorded` describes. A replica
 * that was put back to an earlier state also lacks snapshots, but nobody has deleted those.
 */
export function updateHolders(
  table: ArchiveTable,
  tree: ReplicaTree,
  recorded: Memory["recorded"],
): ReplicaState[] {
  const unstored = new Map(tree.past.snapshots().map((row) => [snapshotKey(row.name, row.sec), row]));
  const isSameReplica = recorded?.incarnation === tree.incarnation && recorded.seq <= tree.seq;
  const heldBefore = new Set(isSameReplica ? recorded.snapshots : []);
  for (const point of table.snapshots()) {
    if (point.isForeign || point.isIncomplete) continue;
    const snapshot = point.snapshot!;
    const key = snapshotKey(snapshot.name, point.timeMs / 1000);
    const isHeld = unstored.get(key)?.seq === snapshot.seq;
    if (isHeld) unstored.delete(key);
    const isListed = snapshot.holders.includes(tree.incarnation);
    if (isHeld === isListed) continue;
    if (!isHeld && !heldBefore.has(key)) continue;
    const holders = snapshot.holders.filter((one) => one !== tree.incarnation && one !== UNKNOWN_HOLDER);
    if (isHeld) holders.push(tree.incarnation);
    table.putPoint({ ...point, snapshot: { ...snapshot, holders } });
  }
  return Array.from(unstored.values(), ({ seq, sec, name }) => ({
    seq,
    timeMs: sec * 1000,
    snapshot: { name, seq, holders: [tree.incarnation] },
  }));
}

/** Removes a replica from the holders of all snapshots. `digits` are the first digits of its incarnation. */
export function removeHolder(table: ArchiveTable, digits: string): void {
  for (const point of table.snapshots()) {
    const snapshot = point.snapshot!;
    const holders = snapshot.holders.filter((holder) => !holder.startsWith(digits));
    if (holders.length < snapshot.holders.length) {
      table.putPoint({ ...point, snapshot: { ...snapshot, holders } });
    }
  }
}

/** The replica's snapshots, in the form in which the node remembers them for the next `updateHolders`. */
export function snapshotKeys(tree: ReplicaTree): string[] {
  return tree.past.snapshots().map(({ name, sec }) => snapshotKey(name, sec));
}

function snapshotKey(name: string, sec: number): string {
  return `${sec} ${name}`;
}

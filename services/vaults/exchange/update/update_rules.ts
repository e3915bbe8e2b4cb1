/** The decisions of an update that need neither the vault nor the replica. */
import { fetchesByItself } from "../../../../lib/contents/mod.ts";
import {
  claimOf,
  type Head,
  LACKING_MAX,
  type Memory,
  unreadyNodes,
  upgradeRefusal,
} from "../../head/mod.ts";
import type { UpdateJob } from "./update_job.ts";

/** A checkpoint is due when more was added than it has itself, and at least this much; or after this time. */
const ADDED_BYTES_MIN = 1024 * 1024;
const CHECKPOINT_SEC = 7 * 86_400;

export function isCheckpointDue(
  { volume, audit, checkpoints }: UpdateJob,
  memory: Memory,
  head: Head,
): boolean {
  const { checkpoint, addedBytes, lacking } = head;
  const claim = claimOf(head, volume.incarnation);
  const mayFree = claim && volume.historyDeletions !== (memory.thinned ?? 0);
  if (
    checkpoints === "now" ||
    mayFree && (checkpoints || Math.abs(Date.now() / 1000 - claim.time) > CHECKPOINT_SEC)
  ) return true;
  const rowBytes = checkpoint!.rows.reduce((sum, { bytes, zstd }) => sum + (zstd?.plainBytes ?? bytes), 0);
  return addedBytes > Math.max(ADDED_BYTES_MIN, rowBytes) ||
    addedBytes > 0 && Math.abs(Date.now() / 1000 - checkpoint!.time) > CHECKPOINT_SEC ||
    lacking.length >= LACKING_MAX &&
      (fetchesByItself(volume) && volume.lacking === 0 || audit !== undefined) ||
    // Only a checkpoint tells damaged contents from those that were purged or have expired.
    lacking.length > 0 && audit !== undefined &&
      (volume.lacking === 0 || memory.hasUnreadable === true) ||
    // From format 3 on, the archive knows of purges.
    !head.archive && volume.lastPurge !== (memory.lastPurge ?? 0) ||
    volume.snapshots !== (memory.snapshots ?? "");
}

/**
 * Outside a mesh, a writer proves itself by knowing the recipient of the paper key, which the vault never sees. A stolen member
 * knows that too. So in a mesh it counts only for a head that brings no change, as in the vault that the volume was restored from.
 */
export function isTrusted(
  job: UpdateJob,
  seen: Head | undefined,
  { paper, vector }: Head,
  by: string,
): boolean {
  const { members, volume } = job;
  const isProven = hasPaperKeyOf(job, paper) && (!members || seen === undefined && !hasNews(volume, vector));
  if (isProven) return true;
  return members?.writers.includes(by) ?? (seen?.paper === paper || seen?.readers.includes(by) === true);
}

/** `lux9 vault upgrade` vouches for the nodes whose version is unknown, but not for one whose update is on trial. */
export function mayGetFormat4({ readiness, upgrades }: UpdateJob, head: Head): boolean {
  return upgradeRefusal(readiness) === undefined &&
    (upgrades === true || unreadyNodes(head, readiness).length === 0);
}

/** Whether another machine has stored changes that the source of a backup must not take. Every other writer ends its mark. */
export function hasUnwantedChanges(
  { isSource, takesOver, volume }: UpdateJob,
  { source, vector, lineage }: Head,
  ownKeys: readonly string[],
): boolean {
  // A node that has written to the vault before takes its backup back, and then its folder must stay as it is.
  const merges = takesOver === "before the folder" ||
    takesOver === "with a filled folder" && !lineage.some(([key]) => ownKeys.includes(key));
  return isSource === true && !merges && source?.incarnation !== volume.incarnation &&
    hasNews(volume, vector);
}

function hasNews({ numbers }: UpdateJob["volume"], vector: Head["vector"]): boolean {
  const own = new Map(numbers);
  return vector.some(([author, { number }]) => number > (own.get(author) ?? 0));
}

export function hasPaperKeyOf(job: UpdateJob, paper: string): boolean {
  return job.paperKey !== undefined && paper === job.paper;
}

/** The serial and lineage from which the next head follows both of these. */
export function continued(one: Head, other: Head): Pick<Head, "serial" | "lineage"> {
  const lineage = [...new Map([...one.lineage, ...other.lineage].sort(([, a], [, b]) => a - b))];
  return { serial: Math.max(one.serial, other.serial), lineage };
}

export function newHead({ id, name }: UpdateJob["volume"], paper: string): Head {
  return {
    format: 1,
    volume: id,
    name,
    time: 0,
    serial: 0,
    lineage: [],
    paper,
    readers: [],
    log: [],
    floor: [],
    vector: [],
    addedBytes: 0,
    catalog: [],
    lacking: [],
    statements: [],
    copies: [],
    writers: [],
  };
}

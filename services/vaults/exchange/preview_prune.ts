import { NineError } from "../../../os/mod.ts";
import { signingKey } from "../../../lib/signing/mod.ts";
import { advanceClock, deletablePoint, expiredPoints, readPoints } from "../archive/mod.ts";
import { identityOf } from "../format/mod.ts";
import { longestRetention, type Point, type RetentionDays } from "../head/mod.ts";
import { findHead, type LockedStore, Objects } from "../objects/mod.ts";

export interface PrunePreviewJob {
  /** The first one would sign. */
  readonly secrets: readonly Uint8Array[];
  /** Those of the replica. */
  readonly incarnation: string;
  readonly retention: RetentionDays;
  readonly shortens?: boolean;
  /** The ids that the user has named. */
  readonly points: readonly string[];
}

/** The restore points that a prune would delete from the vault as it is now. It changes nothing. */
export async function previewPrune(job: PrunePreviewJob, store: LockedStore): Promise<Point[]> {
  const head = (await findHead(store, job.secrets.map(identityOf))).opened?.head;
  if (head?.archive === undefined) {
    throw new NineError(
      "EPROTO",
      "This node finds no restore points in the vault: lux9 vault ls names the step to take",
    );
  }
  const { points } = await readPoints(new Objects(store), head.archive);
  const key = signingKey(job.secrets[0]).publicKey.toHex();
  const { ageSec } = advanceClock(head.archive.clock, key, Math.floor(Date.now() / 1000));
  const retention = longestRetention(job.retention, job.shortens ? undefined : head.retention);
  const removed = expiredPoints(points, retention, ageSec);
  // An earlier prune has already left only the protected files in these.
  for (const { number, isRemnant } of points) if (isRemnant) removed.delete(number);
  for (const id of job.points) removed.add(deletablePoint(id, points, job.incarnation).number);
  return points.filter(({ number }) => removed.has(number));
}

/** A bucket with versioning only hides what is deleted or overwritten. It bills each version until that is deleted by its id. */
import { reasonOf } from "../../../os/mod.ts";
import type { S3, Version } from "./s3.ts";

const DELETES_MAX = 8;
/** The owner has this long to undo, at the provider, what somebody else has deleted or overwritten. */
const UNDO_MS = 7 * 86_400_000;
const DAY_MS = 86_400_000;
/** The versions of a state are thinned after this many writes, or after the second number if the bucket has refused that. */
const THINNING_WRITES = { usual: 8, refused: 300 };
const RECENT_STATES = 4;

/** For each client and folder, the writes of the state that are left until its versions are thinned. */
const writesLeft = new WeakMap<S3, Map<string, number>>();

/**
 * Call before a write of a folder's state. Some providers allow only 1,000 versions of one object, and each update adds three.
 * It needs no lease, so it also frees a bucket that is at its limit.
 */
export async function limitStateVersions(s3: S3, folder: string, signal: AbortSignal): Promise<void> {
  const counts = writesLeft.getOrInsertComputed(s3, () => new Map());
  const left = counts.get(folder) ?? 0;
  counts.set(folder, left - 1);
  if (left > 0) return;
  // Only `state` and `spare` begin with an s. `vault add` has warned of a bucket that refuses this.
  const refusal = await deleteVersions(s3, `${folder}/s`, (all) => surplusStates(all, s3.nowMs), signal);
  counts.set(folder, refusal === undefined ? THINNING_WRITES.usual : THINNING_WRITES.refused);
}

/** All hidden versions but the newest few, the last of each day of the past week, and the last from before it. */
export function surplusStates(all: Version[], nowMs: number): Version[] {
  const dayOf = ({ timeMs }: Version) => nowMs - timeMs > UNDO_MS ? 0 : Math.floor(timeMs / DAY_MS);
  return [...Map.groupBy(all.filter(({ isMarker }) => !isMarker), ({ key }) => key).values()].flatMap(
    (versions) => {
      versions.sort((a, b) => b.timeMs - a.timeMs);
      return versions.filter((version, i) =>
        i >= RECENT_STATES && !version.isLatest && dayOf(version) === dayOf(versions[i - 1])
      );
    },
  );
}

/**
 * Deletes the chosen versions of the keys that begin with `start`. Returns the provider's error if some stay, as under
 * Object Lock, or with keys that may not delete versions.
 */
export async function deleteVersions(
  s3: S3,
  start: string,
  choose: (all: Version[]) => Version[],
  signal: AbortSignal,
): Promise<string | undefined> {
  if (!s3.mayKeepVersions) return undefined;
  try {
    // The oldest locks end first, so the first refusal ends the attempt.
    const chosen = choose(await s3.versions(start, signal)).sort((a, b) => a.timeMs - b.timeMs);
    // Markers go last, since an object comes back when its marker is deleted.
    for (const isMarker of [false, true]) {
      const versions = chosen.filter((version) => version.isMarker === isMarker);
      for (let at = 0; at < versions.length; at += DELETES_MAX) {
        await Promise.all(
          versions.slice(at, at + DELETES_MAX).map(({ key, id }) => s3.delete(start + key, signal, id)),
        );
      }
    }
  } catch (thrown) {
    signal.throwIfAborted();
    return reasonOf(thrown);
  }
}

/** The versions that a sweep deletes: those of the keys that it has just deleted, and all that have been hidden for a week. */
export function expiredVersions(all: Version[], deleted: ReadonlySet<string>, nowMs: number): Version[] {
  return [...Map.groupBy(all, ({ key }) => key)].flatMap(([key, versions]) => {
    if (deleted.has(key)) return versions;
    const old = versions.filter(({ timeMs }) => nowMs - timeMs > UNDO_MS).sort((a, b) => a.timeMs - b.timeMs);
    // The last of these was still current a week ago.
    return (old.at(-1)?.isMarker ? old : old.slice(0, -1)).filter(isHidden);
  });
}

/** The earlier versions of a volume's head, which open with the keys of their time. */
export function earlierHeads(all: Version[]): Version[] {
  return all.filter((version) => /(^state|spare|\.head)$/.test(version.key) && isHidden(version));
}

function isHidden({ isLatest, isMarker }: Version): boolean {
  return isMarker || !isLatest;
}

/**
 * The one rule for every cache that recognises an unchanged file by its times.
 *
 * A file system's clock moves in ticks, and a second change within a tick leaves the file's times as they are. As in git, a file
 * whose tick may not be over is called racy, and nothing that is read from it may be cached under those times.
 *
 * - Most file systems have ticks of at most 10 ms.
 * - FAT, sshfs, ext4 with small inodes and plain 9P2000 keep whole seconds, FAT even ones. They are recognised by a ctime without
 *   a fraction. Their times may come from another machine's clock or time zone, so comparing them with ours proves little. Such a
 *   tick is over when we first saw its time a whole tick ago.
 */
import { evictOldest } from "../evict_oldest.ts";
import { ageMs, GRAIN_MS, type Times } from "./clock_grain.ts";

export const COARSE_TICK_MS = 2000 + GRAIN_MS;
/** A time that is further from our clock than this is not taken for the present time of another clock. */
const SKEW_SEC_MAX = 25 * 3600;

/** When each whole second was first seen as a file's time, by the monotonic clock. */
const firstSeenMs = new Map<number, number>();

/** For how many more milliseconds the file can change without a change of its times. 0 means that a cache may rely on them. */
export function racyMs(times: Times, nowMs: number = Date.now()): number {
  return isCoarse(times)
    ? coarseRacyMs(times, nowMs)
    : Math.max(0, Math.ceil(GRAIN_MS - ageMs(times, nowMs)));
}

/**
 * `racyMs` for a caller that cannot do without the times, and so waits. A time far in the future counts for nothing here: a write
 * would replace it with the present time, and waiting for it could take years.
 */
export function settleMs(times: Times, nowMs: number = Date.now()): number {
  if (isCoarse(times)) return coarseRacyMs(times, nowMs);
  const waits = [racyMs(times, nowMs), racyMs({ ...times, mtimeSec: 0 }, nowMs)];
  return waits.find((waitMs) => waitMs <= 2 * GRAIN_MS) ?? 0;
}

/**
 * `racyMs` for files with whole seconds, and 0 for all others. It is for caches that also go by a file's version: a volume
 * counts every change there, and its new files would otherwise lose their place in the cache for nothing.
 */
export function coarseRacyMs(times: Times, nowMs: number = Date.now()): number {
  if (!isCoarse(times)) return 0;
  return Math.max(restOfTickMs(times.ctimeSec, nowMs), restOfTickMs(times.mtimeSec, nowMs));
}

/** Whether the file system keeps whole seconds. The mtime does not tell, since programs set it. */
export function isCoarse({ ctimeNsec }: Pick<Times, "ctimeNsec">): boolean {
  return ctimeNsec === 0;
}

/**
 * Whether the file system may report the mtime as the ctime, as exFAT and sshfs do. There `cp -p` of an equally long file can leave
 * all attributes as they were, at any later time. So contents are read again at each opening.
 */
export function mayLackChangeTime(times: Times): boolean {
  return isCoarse(times) && times.mtimeNsec === 0 && times.ctimeSec === times.mtimeSec;
}

function restOfTickMs(sec: number, nowMs: number): number {
  const ageMs = nowMs - sec * 1000;
  if (Math.abs(ageMs) > SKEW_SEC_MAX * 1000) return 0;
  const monotonicMs = performance.now();
  const seenForMs = monotonicMs - firstSeenMs.getOrInsert(sec, monotonicMs);
  evictOldest(firstSeenMs, 2 * SKEW_SEC_MAX);
  // The time may have been seen before it came, on a file whose mtime was set ahead.
  const elapsedMs = ageMs >= 0 ? Math.min(ageMs, seenForMs) : seenForMs;
  return Math.max(0, Math.ceil(COARSE_TICK_MS - elapsedMs));
}

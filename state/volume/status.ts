import type { CacheStatus } from "./cache/content_cache.ts";
import { DISK_FULL, realDisk } from "../disk/mod.ts";
import { PACKS } from "../guard/mod.ts";
import type { Log } from "../log/mod.ts";
import type { IndexReader } from "../store/mod.ts";
import type { Retention } from "./messages.ts";

export interface StatusOptions {
  readonly folder: string;
  readonly index: IndexReader;
  readonly log: Log;
  /** Seconds since 1970. */
  readonly nowSec: number;
  /** A replica that is silent for this long is no longer waited for. */
  readonly copyRetentionSec: number;
  readonly isAtRest: boolean;
  /** The error that blocks applying, if any. */
  readonly trouble: string | undefined;
  readonly isFull: boolean;
  /** The disk space that the writes waiting in the log need. */
  readonly waitingBytes: number;
  readonly retention: Retention;
  readonly cache: CacheStatus | undefined;
}

export function statusOf(options: StatusOptions): Record<string, unknown> {
  const { folder, index, log, nowSec, copyRetentionSec, isAtRest, trouble, isFull } = options;
  const { waitingBytes, retention } = options;
  const historyShortened = index.historyShortened(nowSec);
  return {
    folder,
    volume: index.meta("volume"),
    incarnation: (index.meta("incarnation") as Uint8Array).toHex(),
    ...index.counts(),
    operations: log.last,
    waiting: log.last - index.applied,
    logBytes: log.bytes,
    packBytes: packBytes(folder),
    snapshots: index.past.snapshots().map(({ name, sec, by }) => ({
      name,
      time: new Date(sec * 1000).toISOString(),
      by,
    })),
    contents: index.meta("contents") ?? "whole",
    copies: index.copies(nowSec, copyRetentionSec),
    retention,
    ...historyShortened && { historyShortened },
    ...options.cache && { cache: options.cache },
    isAtRest,
    ...(isFull ? { disk: DISK_FULL } : {}),
    ...(waitingBytes > 0 ? { waitingBytes } : {}),
    ...(trouble !== undefined ? { trouble } : {}),
  };
}

/** The size of all packs, not counting holes. */
export function packBytes(folder: string): number {
  const disk = realDisk(folder);
  return disk.list(PACKS).reduce((sum, name) => {
    try {
      const { size, allocated } = disk.stat!(`${PACKS}/${name}`);
      return sum + Math.min(size, allocated);
    } catch {
      // The Worker has just removed it.
      return sum;
    }
  }, 0);
}

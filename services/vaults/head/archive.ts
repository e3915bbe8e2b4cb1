/** The part of a head that describes the restore points. docs/design/vaults.md#restore-points has the reasons. */
import { z } from "zod";
import { count, hex, REF } from "./fields.ts";
import { POINT_GAP_KINDS } from "../../../lib/stages/mod.ts";

/** JSON has no Infinity. */
const DAYS_MAX = 1_000_000;
const days = z.number().min(0).max(DAYS_MAX);

/** For how many days a vault keeps every restore point, the last of each hour, and the last of each day. */
export const RETENTION_DAYS = z.object({ everything: days, hourly: days, daily: days });
export type RetentionDays = z.infer<typeof RETENTION_DAYS>;

export function longestRetention(one: RetentionDays, other: RetentionDays = one): RetentionDays {
  const longest = (key: keyof RetentionDays) => Math.min(DAYS_MAX, Math.max(one[key], other[key]));
  return { everything: longest("everything"), hourly: longest("hourly"), daily: longest("daily") };
}

export const POINT = z.object({
  /** Its place in the archive. Its tree consists of all changes up to this number. */
  number: count,
  /** Its name for users. It stays the same if the point moves to another archive. */
  id: hex(6),
  /** By its writer's clock. It labels the point, and has no part in its expiry. */
  timeMs: count.max(2 ** 50),
  /** The reading of the archive's own clock when the point was stored. */
  ageSec: count,
  node: z.string().max(255),
  files: count,
  bytes: z.number().min(0),
  /**
   * `holders` are the incarnations of the replicas that have the snapshot. It stays until all have removed it. Its transaction `seq`
   * tells it from one that another node made under the same name in the same second.
   */
  snapshot: z.object({ name: z.string().max(1024), seq: count, holders: z.array(hex(8)) }).optional(),
  /** It comes from a head that a revoked node or an outsider signed, or a backup folder has displaced it. */
  isForeign: z.boolean().optional(),
  /** The last state of such a node. No replica has it, so it never expires. */
  isKept: z.boolean().optional(),
  /** The vault has lost a part of the archive, so files may be missing or outdated. */
  isIncomplete: z.boolean().optional(),
  /** Files were purged from it. */
  isPurged: z.boolean().optional(),
  /** It has expired, and only has the last complete versions of some files. In the stored format, it is also `isPurged`. */
  isRemnant: z.boolean().optional(),
  /** The entries of its writer's folders have rights. Like `gaps`, only from format 4 on. */
  hasRights: z.boolean().optional(),
  gaps: z.array(
    z.object({ kind: z.enum(POINT_GAP_KINDS), count, paths: z.array(z.string().max(1000)).max(1000) }),
  )
    .max(POINT_GAP_KINDS.length).optional(),
});
export type Point = z.infer<typeof POINT>;

export const ARCHIVE_CLOCK = z.object({
  ageSec: count,
  /** For each recent writer: its own time and the archive's at its last update, and its last long pauses. */
  writers: z.array(
    z.object({ key: hex(32), timeSec: count, ageSec: count, pausesSec: z.array(count).max(2) }),
  ),
});
export type ArchiveClock = z.infer<typeof ARCHIVE_CLOCK>;

export const ARCHIVE = z.object({
  /** The key by which chunks get their ids. */
  chunkKey: hex(32),
  clock: ARCHIVE_CLOCK,
  /** The clock's reading when expired points were last removed. */
  thinnedSec: count,
  /** Changes whenever stored changes are rewritten. */
  generation: hex(8),
  /** The sum of the checksums of all points and changes. A writer checks its local table by it before it frees anything. */
  sum: count,
  /** Objects with points as JSON. A later entry replaces an earlier one with the same number. */
  points: z.array(REF),
  /** Objects with changes, and the beginnings of their lowest and highest paths. */
  changes: z.array(z.object({ ref: REF, first: z.string().max(255), last: z.string().max(255) })),
  /** The latest points and changes wait here until they fill an object, so that a small update costs no further request. */
  recentPoints: z.array(POINT),
  recentChanges: z.base64(),
});
export type Archive = z.infer<typeof ARCHIVE>;

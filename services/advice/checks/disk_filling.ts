import { bytesText } from "../../../lib/text/bytes_text.ts";
import { escapeGlob } from "../../../lib/text/glob.ts";
import { FORECAST_DAYS } from "../disk_trend.ts";
import type { DiskHealth, Health } from "../health.ts";
import { type Check, DAY_MS, type Problem, spanText } from "./check.ts";

const BOUND_BYTES_MIN = 64e6;
const LOW_PART = 0.05;
const LOW_BYTES_MAX = 1e9;
/** A volume, folder or file that takes less of the disk is not worth naming. */
const LARGE_PART = 0.01;

export const diskFilling: Check = {
  name: "disk-filling",
  rule:
    "The data directory's disk has lost space steadily for six hours or more, at a rate that fills it within a week; " +
    "or it has less than 5 % and less than 1 GB free.",
  sources: ["/health.json"],
  find({ health }) {
    const { disk, home } = health;
    if (!isShort(disk)) return [];
    const { bytes, freeBytes, lossBytesPerDay, watchedMs } = disk;
    const leftMs = lossBytesPerDay > 0 ? freeBytes / lossBytesPerDay * DAY_MS : Infinity;
    const state = freeBytes === 0
      ? "is full"
      : leftMs < FORECAST_DAYS * DAY_MS
      ? `will be full in about ${spanText(leftMs)}`
      : "is nearly full";
    return [{
      isUrgent: freeBytes === 0 || leftMs < DAY_MS,
      summary: `The disk of this node ${state}`,
      evidence: [
        `${bytesText(freeBytes)} of ${bytesText(bytes)} are free for ${home}`,
        ...lossBytesPerDay > 0
          ? [`It has lost ${bytesText(lossBytesPerDay)} a day for ${spanText(watchedMs)}`]
          : [],
        ...largestFirst(health, "contentBytes").filter((one) => one.contentBytes >= bytes * LARGE_PART).slice(
          0,
          3,
        ).map(({ name, contentBytes, historyBytes }) =>
          `The volume ${name} takes ${bytesText(contentBytes)}` +
          (historyBytes ? `, of which ${bytesText(historyBytes)} are history` : "")
        ),
      ],
      remedy: remedyFor(health),
    }];
  },
};

export function isShort(disk: DiskHealth): boolean {
  return missingBytes(disk) > 0;
}

function missingBytes({ bytes, freeBytes, lossBytesPerDay }: DiskHealth): number {
  return Math.max(Math.min(bytes * LOW_PART, LOW_BYTES_MAX), lossBytesPerDay * FORECAST_DAYS) - freeBytes;
}

/** History is given up only where that is enough. */
function remedyFor(health: Health): Problem["remedy"] {
  const missing = missingBytes(health.disk);
  const bounded = largestFirst(health, "contentBytes").find(({ cache }) =>
    (cache?.bytes ?? 0) > missing + BOUND_BYTES_MIN
  );
  if (bounded) {
    return {
      argv: [
        "lux9",
        "volume",
        "cache",
        bounded.name,
        `${Math.floor((bounded.cache!.bytes! - missing) / 1e6)}MB`,
      ],
      effect: `Keeps less of ${bounded.name} on this node. Nothing is deleted.`,
    };
  }
  const [second] = largestFirst(health, "contentBytes").flatMap(({ secondCopies = [] }) => secondCopies).sort(
    (a, b) => b.bytes - a.bytes,
  );
  if (second && second.bytes >= missing) {
    return {
      argv: ["lux9", "folder", "add", second.folder, "--thin"],
      effect:
        `Frees up to ${
          bytesText(second.bytes)
        }, the volume's second copy of the large files in that folder. ` +
        "If you then overwrite or delete such a file, its older version survives only where a peer or vault has it.",
    };
  }
  const [{ name = "", historyBytes = 0 } = {}] = largestFirst(health, "historyBytes");
  if (historyBytes >= missing) {
    const megabytes = Math.floor(Math.max(0, Math.min(historyBytes / 2, historyBytes - 2 * missing)) / 1e6);
    return {
      argv: ["lux9", "volume", "retention", name, "--size", `${megabytes}MB`],
      effect: `Deletes the oldest versions in ${name} for good. Current files and snapshots stay.` +
        (megabytes === 0
          ? " The volume then keeps no history, so raise the limit again once there is room."
          : ""),
    };
  }
  const { home, disk: { mount, bytes, freeBytes } } = health;
  const volumes = largestFirst(health, "contentBytes");
  const place = volumes[0]?.at[0];
  if (place && 2 * volumes.reduce((sum, one) => sum + one.contentBytes, 0) > bytes - freeBytes) {
    return {
      argv: ["lux9", "du", place],
      effect: `Shows the sizes in the largest volume. Free ${bytesText(missing)} there: ` +
        "lux9 rm PATH && lux9 volume purge PATH --yes deletes a file for good, also from synced folders and nodes.",
    };
  }
  const kibibytes = Math.ceil(bytes * LARGE_PART / 1024);
  return {
    argv: ["du", "-ahx", `--threshold=${kibibytes}K`, `--exclude=${escapeGlob(home)}/volumes`, mount],
    effect: "Lists the large files and folders on this disk, without the volumes. " +
      `Delete ${bytesText(missing)} of them, or move them to another disk, but leave ${home} in place.`,
  };
}

function largestFirst({ volumes }: Health, by: "contentBytes" | "historyBytes"): Health["volumes"] {
  return volumes.filter((one) => one[by] && !one.isOnOtherDisk).sort((a, b) => b[by]! - a[by]!);
}

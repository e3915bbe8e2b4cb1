import type { Point, RetentionDays } from "../../services/vaults/head/mod.ts";
import { counted } from "../../lib/text/counted.ts";
import type { PointGap } from "../../lib/stages/mod.ts";

const GAP_MARKS: Record<PointGap["kind"], string> = {
  unreadable: "unreadable",
  contents: "without contents",
  held: "held",
  unfinished: "unfinished",
  skipped: "skipped",
  special: "special left out",
};

/** A restore point as `--json` shows it. */
export interface PointRow {
  readonly id: string;
  readonly time: string;
  readonly node: string;
  readonly files: number;
  readonly bytes: number;
  readonly snapshot?: string;
  readonly isUntrusted?: boolean;
  readonly isIncomplete?: boolean;
  readonly isPurged?: boolean;
  /** It has expired, and only has the last complete versions of some files. */
  readonly isRemnant?: boolean;
  readonly gaps?: Point["gaps"];
}

export function pointRow(
  { id, timeMs, node, files, bytes, snapshot, isForeign, isIncomplete, isPurged, isRemnant, gaps }: Point,
): PointRow {
  const time = new Date(timeMs).toISOString();
  return {
    id,
    time,
    node,
    files,
    bytes,
    snapshot: snapshot?.name,
    isUntrusted: isForeign,
    isIncomplete,
    isPurged,
    isRemnant,
    gaps,
  };
}

export function marksOf(
  { snapshot, isUntrusted, isIncomplete, isPurged, isRemnant, gaps = [] }: PointRow,
): string {
  return [
    snapshot !== undefined && `snapshot ${snapshot}`,
    isUntrusted && "untrusted",
    isIncomplete && "incomplete",
    isRemnant && "only last complete versions",
    isPurged && !isRemnant && "without purged files",
    ...gaps.map(({ kind, count }) => `${count} ${GAP_MARKS[kind]}`),
  ].filter(Boolean).join(", ");
}

export function retentionText({ everything, hourly, daily }: RetentionDays): string {
  return `every restore point for ${
    counted(everything, "day")
  }, the last of each hour for ${hourly}, and the last of each day for ${daily}`;
}

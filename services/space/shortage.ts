/** Decides whether a copy fits. All of it is pure. */
import { bytesText } from "../../lib/text/bytes_text.ts";
import type { DiskSpace } from "./disk_space.ts";

/** The space that one part of a copy takes. It is negative for a part that frees space. */
export interface Need {
  readonly disk: DiskSpace;
  /** The estimate, if no contents are shared or compressed. */
  readonly bytes: number;
  /** The part of it that is certain. */
  readonly bytesMin: number;
}

export interface Shortage {
  readonly disk: DiskSpace;
  readonly bytes: number;
  /** Otherwise the copy may still fit, and must not be refused. */
  readonly isCertain: boolean;
}

/** The need of contents that nobody has looked at, so that a disk which compresses might store them in no space. */
export function needOn(disk: DiskSpace, bytes: number, bytesMin: number): Need {
  return { disk, bytes, bytesMin: disk.kind === "plain" ? bytesMin : Math.min(0, bytesMin) };
}

/** Adds up the needs on each disk. A disk that certainly lacks space goes before one that may. */
export function shortageOf(needs: readonly Need[]): Shortage | undefined {
  const shortages: Shortage[] = [];
  for (const onDisk of Map.groupBy(needs, ({ disk }) => disk.device).values()) {
    const [{ disk }] = onDisk;
    const bytes = onDisk.reduce((sum, need) => sum + Math.max(need.bytes, need.bytesMin), 0);
    const bytesMin = onDisk.reduce((sum, need) => sum + need.bytesMin, 0);
    if (bytes > disk.freeBytes) {
      shortages.push({ disk, bytes: Math.ceil(bytes), isCertain: bytesMin > disk.freeBytes });
    }
  }
  return shortages.find(({ isCertain }) => isCertain) ?? shortages[0];
}

export function shortageText({ disk, bytes, isCertain }: Shortage): string {
  const start = isCertain ? "The copy does not fit: it needs about" : "The copy may not fit: it needs up to";
  return `${start} ${bytesText(bytes)} on the disk at ${disk.mount}, which has ${
    bytesText(disk.freeBytes)
  } free`;
}

/** A backup folder does not hold a large deletion. It notes it in its index instead, so that the report outlasts a restart. */
import type { BaseIndex } from "./base_index.ts";
import { indexNote } from "./index_note.ts";
import type { FolderStatus } from "../types.ts";
import { WINDOW_MS } from "../pending/deletion_guard.ts";

const KEY = "massDeletion";
const REPORTED_MS = 7 * 86_400_000;

interface Noted {
  readonly timeMs: number;
  readonly files: number;
  /** The folder's files before the deletion. */
  readonly total: number;
}

/** `total` counts the folder's files, with those that are about to be deleted. */
export function noteMassDeletion(index: BaseIndex, files: number, total: number, nowMs: number): void {
  const last = noted(index);
  const begun = last && Math.abs(nowMs - last.timeMs) < WINDOW_MS ? last : { timeMs: nowMs, files, total };
  const next: Noted = { ...begun, files: Math.max(begun.files, files, begun.total - total + files) };
  index.setMeta(KEY, JSON.stringify(next));
}

export function recentMassDeletion(index: BaseIndex, nowMs: number): FolderStatus["massDeletion"] {
  const last = noted(index);
  if (last === undefined || nowMs - last.timeMs > REPORTED_MS) return undefined;
  return { files: last.files, time: new Date(last.timeMs).toISOString() };
}

export function dismissMassDeletion(index: BaseIndex): void {
  if (noted(index)) index.setMeta(KEY, "");
}

function noted(index: BaseIndex): Noted | undefined {
  const isWhole = ({ timeMs, files, total }: Noted) =>
    [timeMs, files, total].every(Number.isSafeInteger) && !isNaN(new Date(timeMs).getTime());
  return indexNote(index, KEY, isWhole);
}

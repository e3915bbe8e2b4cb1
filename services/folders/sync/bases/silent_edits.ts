/**
 * After a chmod or a rename, damage that nobody had found looks like the work of a tag editor: the contents differ, and the
 * size and the mtime do not. Such a change is synced. It is noted in the index, so that the report outlasts a restart.
 */
import type { BaseIndex } from "./base_index.ts";
import { indexNote } from "./index_note.ts";

const KEY = "silentEdits";
const REPORTED_MS = 7 * 86_400_000;
const PATHS_MAX = 5;

interface Noted {
  readonly timeMs: number;
  /** The latest ones, and one more to show that the list is incomplete. */
  readonly paths: readonly string[];
}

export function noteSilentEdit(index: BaseIndex, path: string, nowMs: number): void {
  const others = recentPaths(index, nowMs).filter((one) => one !== path);
  const noted: Noted = { timeMs: nowMs, paths: [path, ...others].slice(0, PATHS_MAX + 1) };
  index.setMeta(KEY, JSON.stringify(noted));
}

export function silentEditsNotice(index: BaseIndex, nowMs: number): string | undefined {
  const paths = recentPaths(index, nowMs);
  if (paths.length === 0) return undefined;
  const names = paths.slice(0, PATHS_MAX).join(", ") + (paths.length > PATHS_MAX ? " and other files" : "");
  return `The contents of ${names} changed without a new size or modification time, and that counts as an edit. ` +
    "If no program such as a tag editor did it, the disk may be failing: lux9 restore FILE brings back the previous version";
}

export function dismissSilentEdits(index: BaseIndex): void {
  if (index.meta(KEY)) index.setMeta(KEY, "");
}

function recentPaths(index: BaseIndex, nowMs: number): readonly string[] {
  const isWhole = ({ timeMs, paths }: Noted) =>
    typeof timeMs === "number" && paths.every((path) => typeof path === "string");
  const noted = indexNote(index, KEY, isWhole);
  return noted && nowMs - noted.timeMs <= REPORTED_MS ? noted.paths : [];
}

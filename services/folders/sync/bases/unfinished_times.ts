import type { UnfinishedFile } from "../../../../lib/stages/mod.ts";
import type { BaseIndex } from "./base_index.ts";

const KEY = "unfinishedSince";
const KEPT_MAX = 1000;

/**
 * Remembers since when the backup has had only unfinished copies of each of `paths`, and returns those times, oldest first. They
 * are stored, because a machine may restart every day.
 */
export function noteUnfinished(
  index: BaseIndex,
  paths: ReadonlySet<string>,
  nowMs: number,
): UnfinishedFile[] {
  const stored: UnfinishedFile[] = JSON.parse(index.meta(KEY) ?? "[]");
  if (stored.length === 0 && paths.size === 0) return stored;
  const times = new Map(stored.map(({ path, sinceMs }) => [path, sinceMs]));
  const files = Array.from(paths, (path) => ({ path, sinceMs: Math.min(times.get(path) ?? nowMs, nowMs) }))
    .sort((a, b) => a.sinceMs - b.sinceMs).slice(0, KEPT_MAX);
  index.setMeta(KEY, JSON.stringify(files));
  return files;
}

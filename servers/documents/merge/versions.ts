/** A document's earlier versions, by time. */
import type { Backend, Heads } from "./engine.ts";
import { noteOf } from "./note.ts";

interface Timed {
  readonly hash: string;
  readonly deps: Heads;
  readonly timeMs: number;
  readonly isSave: boolean;
  readonly isRepair: boolean;
}

const LISTED_MAX = 1000;
const MINUTE_MS = 60_000;

/** The times of the newest versions: one for each file save, and one for each minute of applications' changes. */
export function versionTimes(doc: Backend, nowMs: number): number[] {
  const minuteOf = ({ timeMs }: Timed) => Math.floor(timeMs / MINUTE_MS);
  return timeline(doc, nowMs).filter(({ isRepair }) => !isRepair)
    .filter((change, i, all) =>
      change.isSave || all[i + 1]?.isSave !== false || minuteOf(all[i + 1]) > minuteOf(change)
    )
    .map(({ timeMs }) => timeMs).slice(-LISTED_MAX);
}

/** The version with all changes that were made until then. Empty if the document did not exist. */
export function headsAt(doc: Backend, timeMs: number, nowMs: number): Heads {
  const heads = new Set<string>();
  for (const change of timeline(doc, nowMs).filter((one) => one.timeMs <= timeMs)) {
    for (const hash of change.deps) heads.delete(hash);
    heads.add(change.hash);
  }
  return [...heads];
}

/** The time that names a version, as for a restore. */
export function timeOf(doc: Backend, heads: Heads, nowMs: number): number {
  return timeline(doc, nowMs).findLast(({ hash }) => heads.includes(hash))!.timeMs;
}

/** Writers' clocks may be wrong. So a change counts as later than those it builds on, and a time in the future is ignored. */
function timeline(doc: Backend, nowMs: number): Timed[] {
  const all = new Map<string, Timed>();
  for (const change of doc.getChangesMeta([])) {
    const { hash, deps } = change;
    const note = noteOf(change);
    const claimedMs = note?.timeMs ?? Number(change.time) * 1000;
    const earliestMs = deps.reduce((most, dep) => Math.max(most, all.get(dep)!.timeMs + 1), 0);
    const timeMs = claimedMs > nowMs + MINUTE_MS ? earliestMs : Math.max(claimedMs, earliestMs);
    all.set(hash, { hash, deps, timeMs, isSave: note !== undefined, isRepair: note?.repair !== undefined });
  }
  return [...all.values()].sort((a, b) => a.timeMs - b.timeMs);
}

import { lstatSync } from "node:fs";
import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import { split } from "../entry.ts";
import type { UnsyncedPath, UnsyncedQuery } from "../types.ts";
import type { Item } from "./backlog.ts";

/** The kernel stamps files by a clock that lags by up to a tick. */
const TICK_MS = 10;

export interface UnsyncedFacts {
  /** The directory on the machine at which the paths begin. */
  readonly root: string;
  readonly items: ReadonlyMap<string, Item>;
  /** The number of deletions that wait for a confirmation, by the side that still has the files. */
  readonly held: { readonly folder: number; readonly tree: number };
}

/** Finds a change that the query asks about, and that is not copied yet. One that is on its way comes before one that is stuck. */
export function findUnsynced(
  { root, items, held }: UnsyncedFacts,
  query: UnsyncedQuery,
): UnsyncedPath | undefined {
  const isAsked = query.side === "tree" ? relatedTo(query.paths) : undefined;
  let stuck: UnsyncedPath | undefined;
  for (const [path, item] of items) {
    const found = unsyncedPath(path, item, held);
    if (found === undefined || found.isStuck && stuck) continue;
    if (item.kind === "deletion" && item.side === query.side) continue;
    if (query.side === "tree" ? !isAsked!(path) : !isChangedSince(query.sinceMs, root, found, item)) continue;
    if (!found.isStuck) return found;
    stuck = found;
  }
  return stuck;
}

/** Undefined for a name that a rule or the folder's direction leaves out. */
function unsyncedPath(path: string, item: Item, held: UnsyncedFacts["held"]): UnsyncedPath | undefined {
  if (item.kind === "deletion") {
    const isStuck = held[item.side] > 0 && !item.isRoutine;
    return { path, isStuck, reason: isStuck ? "Its deletion waits for lux9 folder confirm" : undefined };
  }
  const { reason } = item;
  if (item.kind !== "retry") {
    return item.isFailure && !item.isIncoming ? { path, isStuck: true, reason } : undefined;
  }
  if (item.isUnfinished) return { path, isStuck: false, isCopying: true };
  if (item.isFailure) return { path, isStuck: true, reason };
  return item.isHarmless || reason === undefined ? { path, isStuck: false, reason } : undefined;
}

/** Whether a name is one of these paths, or is above or below one. Without paths, every name is. */
function relatedTo(paths: readonly string[] | undefined): (path: string) => boolean {
  if (paths === undefined) return () => true;
  // One item stands for a database with its journals.
  const own = new Set(paths.flatMap((path) => [path, splitCompanion(path).database]));
  const above = new Set(paths.flatMap(ancestorsOf));
  return (path) => own.has(path) || above.has(path) || ancestorsOf(path).some((one) => own.has(one));
}

function ancestorsOf(path: string): string[] {
  const ancestors: string[] = [];
  while (path !== "") ancestors.push(path = split(path)[0]);
  return ancestors;
}

function isChangedSince(sinceMs: number, root: string, { path, isStuck }: UnsyncedPath, item: Item): boolean {
  const isNew = "sinceMs" in item && Date.now() - (performance.now() - item.sinceMs) >= sinceMs;
  if (item.kind === "deletion") return isNew;
  // The files of a directory that was moved into the folder keep their times.
  if (isNew && !isStuck && !(item.kind === "retry" && item.isAwaited)) return true;
  // The file waits for its writer to pause. Writes through a mapping change its times only now and then.
  if (item.kind === "retry" && item.isHarmless && item.tries === 0) return true;
  return ["", "-wal"].some((suffix) => changeTimeMs(`${root}/${path}${suffix}`) >= sinceMs - TICK_MS);
}

function changeTimeMs(path: string): number {
  try {
    return lstatSync(path).ctimeMs;
  } catch {
    // The name is only in the volume so far, or this user's commands cannot reach it either.
    return -Infinity;
  }
}

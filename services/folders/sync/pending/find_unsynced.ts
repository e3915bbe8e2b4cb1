import { splitCompanion } from "../../../../state/store/sqlite_files.ts";
import { split } from "../entry.ts";
import type { CommandRun, UnsyncedPath, UnsyncedQuery } from "../types.ts";
import type { Item } from "./backlog.ts";
import { REST_MS } from "./busy_rules.ts";

/** The kernel stamps files by a clock that lags by up to a tick. */
const TICK_MS = 10;
/** The time for one copy of a busy log or database, to which the command may have added something. */
const BUSY_MS = REST_MS + 1000;

export interface UnsyncedFacts {
  readonly items: ReadonlyMap<string, Item>;
  /** The number of deletions that wait for a confirmation, by the side that still has the files. */
  readonly held: { readonly folder: number; readonly tree: number };
  /** The time of day, and the same moment by the clock of the items. */
  readonly now: { readonly dayMs: number; readonly itemMs: number };
  /** The ctime of the folder's file, or of its write-ahead log if that is later. Undefined if there is no such file. */
  changeTimeMs(path: string): number | undefined;
  isOpenForWriting(path: string): boolean;
  /** False if the folder has got the tree's present version, so that only its own change can be waiting. */
  lacksTreeVersion(path: string): Promise<boolean>;
}

type Filter = (found: UnsyncedPath, item: Item) => UnsyncedPath | undefined;

/** Finds a change that the query asks about, and that is not copied yet. One that is on its way comes before one that is stuck. */
export async function findUnsynced(
  facts: UnsyncedFacts,
  query: UnsyncedQuery,
): Promise<UnsyncedPath | undefined> {
  const awaitedMs = (query.awaitedMs ?? Infinity) - performance.timeOrigin;
  const isLater = (item: Item) => "sinceMs" in item && item.sinceMs >= awaitedMs;
  const asked = query.side === "tree"
    ? incoming(query.paths, isLater)
    : outgoing(facts, query.command, isLater);
  let stuck: UnsyncedPath | undefined;
  // A pass can change the items while the tree is asked.
  for (const [path, item] of [...facts.items]) {
    if (item.kind === "deletion" && item.side === query.side) continue;
    const unsynced = unsyncedPath(path, item, facts.held);
    const found = unsynced && asked(unsynced, item);
    if (found === undefined || found.isStuck && stuck) continue;
    if (query.side === "tree" && !await facts.lacksTreeVersion(path)) continue;
    if (!found.isStuck) return found;
    stuck = found;
  }
  return stuck;
}

/** Without paths, all changes count but the later ones, which may never end. */
function incoming(paths: readonly string[] | undefined, isLater: (item: Item) => boolean): Filter {
  if (paths === undefined) return (found, item) => isLater(item) ? undefined : found;
  // One item stands for a database with its journals.
  const own = new Set(paths.flatMap((path) => [path, splitCompanion(path).database]));
  const above = new Set(paths.flatMap(ancestorsOf));
  return (found) => {
    const { path } = found;
    const isRelated = own.has(path) || above.has(path) || ancestorsOf(path).some((one) => own.has(one));
    return isRelated ? found : undefined;
  };
}

/**
 * All of a command's processes have ended, so a file that is still being written has another writer. If it was busy before the
 * command too, it gets a short time, and is then left to that writer. Any other change from the command's time must be sent.
 */
function outgoing(facts: UnsyncedFacts, command: CommandRun, isLater: (item: Item) => boolean): Filter {
  const { now } = facts;
  const pendingBefore = new Set(command.pendingBefore);
  return (found, item) => {
    const { path, isStuck } = found;
    const isNew = "sinceMs" in item && now.dayMs - (now.itemMs - item.sinceMs) >= command.sinceMs;
    if (item.kind === "deletion") return isNew && !isLater(item) ? found : undefined;

    const changedMs = facts.changeTimeMs(path);
    const hasWriter = item.kind === "retry" && item.hasWriter === true;
    const isWrittenAfter = changedMs !== undefined && changedMs > command.endMs;
    // The volume has a copy with all the writes that came before the wait.
    if (isLater(item) && (isWrittenAfter || hasWriter || changedMs === undefined)) return undefined;

    // Writes through a mapping change a file's times only now and then.
    const isStillWritten = isWrittenAfter || isStuck && hasWriter && facts.isOpenForWriting(path);
    const isOutOfTime = isStuck || now.dayMs > command.endMs + BUSY_MS;
    if (isStillWritten && isOutOfTime && pendingBefore.has(path)) return undefined;
    // A file whose copies have failed is sent as soon as it has rested.
    if (hasWriter) return { ...found, isStuck: isStuck && isStillWritten };

    // The files of a directory that was moved into the folder keep their times.
    if (isNew && !isStuck && !(item.kind === "retry" && item.isAwaited)) return found;
    return changedMs !== undefined && changedMs >= command.sinceMs - TICK_MS ? found : undefined;
  };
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

function ancestorsOf(path: string): string[] {
  const ancestors: string[] = [];
  while (path !== "") ancestors.push(path = split(path)[0]);
  return ancestors;
}

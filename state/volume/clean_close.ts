import type { Disk } from "../disk/mod.ts";
import { DATABASE, DatabaseGuard, hasIdentity } from "../guard/mod.ts";
import { databaseStateOf } from "../store/mod.ts";
import { frozenIndex } from "./index/frozen_index.ts";

/**
 * Checking this much takes about 20 ms. The Worker checks larger databases, so that the main isolate is not
 * blocked.
 */
const DATABASE_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The last operation in the database of a cleanly closed volume: no page is damaged, and no settling, orphan,
 * migration or new incarnation is due. If the log ends there too, the volume opens without a Worker.
 * Undefined for a large database, and for any other volume, whose problems the Worker then reports.
 */
export function appliedAtCleanClose(disk: Disk, folder: string): number | undefined {
  const path = `${folder}/${DATABASE}`;
  try {
    // Without room the Worker cannot start, so it cannot check a large database either.
    const frozen = frozenIndex(folder);
    if (!isGuarded(disk, frozen === undefined ? DATABASE_BYTES_MAX : Infinity)) return undefined;
    return appliedIfSettled(path, frozen);
  } catch {
    // The volume then opens with a full recovery, which reports the problem.
    return undefined;
  }
}

/** The database's last operation, unless a Worker has work to do first. `from` is the name to open it by. */
export function appliedIfSettled(path: string, from = path): number | undefined {
  const state = databaseStateOf(from);
  return state && !state.isAnyLeft && hasIdentity(path, state.place) ? state.applied : undefined;
}

/**
 * A function of its own, so that the guard closes the database before SQLite opens it. Closing any descriptor
 * releases SQLite's locks.
 */
function isGuarded(disk: Disk, bytesMax: number): boolean {
  using guard = new DatabaseGuard(disk);
  return guard.isCleanlyClosed(bytesMax);
}

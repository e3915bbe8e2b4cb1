import { realDisk } from "../disk/mod.ts";
import { DATABASE, LOG } from "../guard/mod.ts";
import { Log } from "../log/mod.ts";
import { type SyncState, syncStateIn, volumeIdIn } from "../store/mod.ts";
import { lockFolder } from "./folder_lock.ts";
import { appliedIfSettled } from "./clean_close.ts";
import { STATEMENT_SEC } from "./messages.ts";

/**
 * The sync summary of a volume that was closed cleanly and is not open now, or else undefined. It needs no
 * Worker, however large the volume is, and does not check the database's pages.
 */
export function knownAtRest(folder: string): SyncState | undefined {
  const path = `${folder}/${DATABASE}`;
  using _ = lockFolder(folder);
  try {
    const applied = appliedIfSettled(path);
    if (applied === undefined) return undefined;
    const log = new Log(realDisk(folder), LOG, { after: applied });
    const isWhole = log.last === applied && log.torn === undefined && log.damage.length === 0;
    log.close();
    return isWhole ? syncStateIn(path) : undefined;
  } catch {
    // Opening the volume reports the problem.
    return undefined;
  }
}

/** The id of the volume in a folder, which all its replicas share. Undefined if it cannot be read. */
export function volumeIdAt(folder: string): string | undefined {
  try {
    return volumeIdIn(`${folder}/${DATABASE}`);
  } catch {
    // Opening the volume reports the problem.
    return undefined;
  }
}

/**
 * Whether an exchange between two replicas would bring neither anything new. `nowSec` is in seconds since
 * 1970.
 */
export function haveNothingToTell(a: SyncState, b: SyncState, nowSec: number): boolean {
  const isFresh = ({ told, absent }: SyncState) =>
    absent === 0 && told <= nowSec && nowSec < told + STATEMENT_SEC;
  const isSameCopy = a.incarnation.every((byte, i) => byte === b.incarnation[i]);
  return a.volume === b.volume && a.digest === b.digest && !isSameCopy && isFresh(a) && isFresh(b);
}

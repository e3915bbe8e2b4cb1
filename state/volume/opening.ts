import { type Disk, diskFull, realDisk } from "../disk/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { LOG } from "../guard/mod.ts";
import { Log } from "../log/mod.ts";
import type { LeftFile } from "../operation/mod.ts";
import { lockFolder } from "./folder_lock.ts";
import { FreeSpace } from "./space/free_space.ts";
import type { Waiting } from "./messages.ts";
import type { VolumeStoreOptions } from "./options.ts";
import { rightsAt } from "./reader_mark.ts";
import { StateWorker } from "./supervision/state_worker.ts";
import { appliedAtCleanClose } from "./clean_close.ts";

const OWNED = { uid: "owner", gid: "owner" };

/** A locked volume whose index has caught up with its log. */
export interface Opened {
  readonly log: Log;
  /** Files that could not be settled. */
  readonly left: readonly LeftFile[];
  readonly lock: Deno.FsFile;
  readonly state: StateWorker;
  readonly space: FreeSpace;
  /** Operations up to this number are durable in the database. */
  readonly needless: number;
}

/**
 * Opens a volume, or creates one in an empty folder. Replays the unapplied log first; a cleanly closed volume
 * opens at once, without a Worker. Returns the result of `use`. If anything throws, everything is closed
 * again.
 */
export async function openVolume<T>(
  folder: string,
  options: VolumeStoreOptions,
  use: (opened: Opened) => T,
): Promise<T> {
  const disk = realDisk(folder);
  const lock = lockFolder(folder);
  try {
    const space = new FreeSpace(folder);
    for (;;) {
      try {
        return await openLocked({ disk, folder, lock, space }, options, use);
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
        if (!space.release("freeing")) throw diskFull(folder);
      }
    }
  } catch (thrown) {
    lock.close();
    throw thrown;
  }
}

async function openLocked<T>(
  { disk, folder, lock, space }: Pick<Opened, "lock" | "space"> & {
    readonly disk: Disk;
    readonly folder: string;
  },
  options: VolumeStoreOptions,
  use: (opened: Opened) => T,
): Promise<T> {
  const state = new StateWorker({
    folder,
    owned: options.owned ?? OWNED,
    checkpointOperations: options.checkpointOperations ?? 50_000,
    journal: options.journal,
    merge: options.merge,
    copyDays: options.copies?.days,
    keyFile: options.keyFile,
    rights: options.rights ?? rightsAt(folder),
  }, options.retryMs);
  const { segmentBytes } = options;
  let log: Log | undefined;
  let opened: Awaited<ReturnType<StateWorker["open"]>> | undefined;
  try {
    const whole = appliedAtCleanClose(disk, folder);
    if (whole !== undefined) log = new Log(disk, LOG, { after: whole, segmentBytes });
    if (log !== undefined && log.last === whole && log.torn === undefined && log.damage.length === 0) {
      return use({ log, left: [], lock, state, space, needless: whole });
    }
    const { needless, replayAfter, applied, damage } = opened = await state.open();
    for (const reason of damage) options.onTrouble?.(reason);
    log ??= new Log(disk, LOG, { after: replayAfter, needless, segmentBytes });
    const { left, waiting } = await recover(state, log, options);
    for (const [ino, bytes] of waiting) space.waiting.set(ino, bytes);
    if (log.last < applied) {
      // The log has lost its last applied records. Continue numbering after those in the index.
      log.close();
      log = new Log(disk, LOG, { after: applied, segmentBytes });
    }
    return use({ log, left, lock, state, space, needless });
  } catch (thrown) {
    // Close the Worker properly. If it were only terminated, SQLite would checkpoint without the guard.
    if (opened !== undefined) {
      await state.ask({ kind: "close", last: opened.applied }, "closed").catch(() => {});
    }
    await state.terminate();
    log?.close();
    throw thrown;
  }
}

/** Has the Worker replay the log, and returns the files that could not be settled. */
async function recover(
  state: StateWorker,
  log: Log,
  { onTrouble }: VolumeStoreOptions,
): Promise<{ left: readonly LeftFile[]; waiting: Waiting }> {
  if (log.torn !== undefined) {
    const { first, bytes } = log.torn;
    onTrouble?.(
      `The log ended within operation ${first}: ${bytes} bytes of it that were not yet durable are lost`,
    );
  }
  // The Worker reports any other damage when it reads those records.
  await log.sync();
  const { damage, left, waiting } = await state.ask({ kind: "recover", last: log.last }, "recovered");
  for (const message of damage) onTrouble?.(message);
  return { left, waiting };
}

/** Makes a command fail instead of waiting forever for a network share that hangs. */
import { startWorker } from "../../../os/mod.ts";
import { readMounts } from "../../../servers/host/mounts/mount_table.ts";
import { otherShares } from "../../../services/folders/sync/disk/linked_directory.ts";

/** The commands that work on folders and vaults, and then end. One that serves must outlast a share that hangs. */
const WATCHED = /^(vault(?! mount)|folder|restore|history|snapshot|conflicts|sync|volume)( |$)/;

export interface ShareWatch {
  /** The command's arguments, some of which may be paths. */
  readonly words: readonly string[];
  /** For tests. */
  readonly stallMs?: number;
}

/** A blocking call stops the timers and signal handlers of its own thread, so a Worker watches. */
export function watchShares(command: string, watch: ShareWatch): void {
  if (!WATCHED.test(command) || otherShares(readMounts(), "/").size === 0) return;
  startWorker(import.meta.resolve("./worker.ts"), "share watch").postMessage(watch);
}

/** How a file of a volume is found in the folders that are synced with it. Both the main isolate and the Worker use this. */
import type { Stats } from "node:fs";
import type { NodeRow } from "../store/mod.ts";

/** exFAT stores times in steps of 10 ms, and FAT in steps of 2 s. */
const FINE_STEP_MS = 10;
const COARSE_STEP_MS = 2000;

export interface SyncedFolder {
  /** The absolute path on this machine. */
  readonly folder: string;
  /** Its directory in the volume: "" for the root, or `/a/b`. */
  readonly path: string;
}

/** The folders that should have the volume's file at `path`, each with the rest of that path. */
export function placesOf(folders: readonly SyncedFolder[], path: string): { folder: string; rest: string }[] {
  return folders
    .filter((synced) => path.startsWith(`${synced.path}/`))
    .map((synced) => ({ folder: synced.folder, rest: path.slice(synced.path.length) }));
}

/**
 * Whether a file on the disk has the size and time that syncing gives it. No other file is read, although chunks are checked by
 * their ids: a peer could otherwise create the name of an ignored file in the volume, and guess that file chunk by chunk.
 */
export function looksSynced(found: Stats, { size, mtime }: NodeRow): boolean {
  const stepMs = found.mtimeMs % 1000 === 0 ? COARSE_STEP_MS : FINE_STEP_MS;
  const apartMs = Math.abs(mtime.sec * 1000 + mtime.nsec / 1e6 - found.mtimeMs);
  return found.isFile() && found.size === size && apartMs <= stepMs;
}

import { basename, isAbsolute } from "node:path";
import { spaceAtSync } from "../../os/libc/disk_space.ts";
import { NineError } from "../../os/mod.ts";

/** The reserve is this many bytes, or this fraction of a small disk. */
const RESERVE_BYTES = 64 * 1024 * 1024;
const RESERVE_PART = 1 / 20;

/** Only the finding `disk-filling` knows what takes the space. */
const ADVICE =
  "lux9 advise says what frees space: lux9 folder add FOLDER --thin for a synced folder that is not thin yet, " +
  "or lux9 volume purge PATH and lux9 volume gc NAME for history";

/** The status text while writes are refused to protect the reserve. */
export const DISK_FULL = `disk full: ${ADVICE}`;

/** How full a file system is, in bytes. */
export interface Room {
  readonly bytes: number;
  /** Unused, the reserve included. */
  readonly available: number;
  /** Kept for removing files, for the databases and for freeing space. */
  readonly reserve: number;
  /** Left for new data. */
  readonly free: number;
}

export function roomAt(folder: string): Room {
  const { totalBytes, availableBytes } = spaceAtSync(folder);
  // A tmpfs without a limit reports no blocks at all.
  const [bytes, available] = totalBytes === 0 ? [2 ** 50, 2 ** 50] : [totalBytes, availableBytes];
  const reserve = Math.min(RESERVE_BYTES, Math.floor(bytes * RESERVE_PART));
  return { bytes, available, reserve, free: Math.max(0, available - reserve) };
}

/** The error for a write that would use up the reserve. Guests see it too, so it contains no host path. */
export function diskFull(folder: string): NineError {
  const name = isAbsolute(folder) ? JSON.stringify(basename(folder)) : folder;
  return new NineError("ENOSPC", `The disk of ${name} is full: ${ADVICE}`);
}

/** Bytes for moving acknowledged writes from the log into packs. The last quarter of the reserve is the database's. */
export function roomForVersions({ available, reserve }: Room): number {
  return available - reserve / 4;
}

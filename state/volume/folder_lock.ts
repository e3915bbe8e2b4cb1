import { join } from "node:path";
import { NineError } from "../../os/mod.ts";

/**
 * Locks a volume for one node, whichever home it is in. The kernel releases the lock when the process exits.
 */
export function lockFolder(folder: string): Deno.FsFile {
  const lock = Deno.openSync(join(folder, "lock"), { create: true, write: true, mode: 0o600 });
  if (lock.tryLockSync(true)) return lock;
  lock.close();
  throw new NineError(
    "EBUSY",
    `Another node has the volume in ${folder} open: stop it, or use a copy of the folder`,
  );
}

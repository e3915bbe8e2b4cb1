import { errnoOf, exists, NineError, reasonOf, statIfThere } from "../../os/mod.ts";
import { join } from "node:path";
import { versionsFolder } from "./folder.ts";

/** Holds a home for one process. The kernel releases the lock when the process ends, however it ends. */
export interface HomeLock {
  release(): void;
}

/** Undefined where another process has the home. `advice`: what to do where it may not be written. */
export function lockHome(home: string, advice: string): HomeLock | undefined {
  const file = open(home, advice);
  if (!file.tryLockSync(true)) {
    file.close();
    return undefined;
  }
  try {
    file.truncateSync(0);
    file.writeSync(new TextEncoder().encode(`${Deno.pid}\n`));
  } catch {
    // On a full disk it is held as well: the number is only for messages.
  }
  return { release: () => file.close() };
}

/**
 * Describes the lock's holder for a message: `(process 123)`. The pid is left out if it could not be written,
 * or belongs to a container.
 */
export function holderText(home: string): string {
  const pid = Deno.readTextFileSync(pathOf(home)).trim();
  if (pid === "") return "";
  return isHeldBy(home, Number(pid)) ? ` (process ${pid})` : " (in another container)";
}

/** For a home that is locked: whether its holder is no process that this one can see. */
export function isHeldElsewhere(home: string): boolean {
  const pid = Deno.readTextFileSync(pathOf(home)).trim();
  return pid !== "" && !isHeldBy(home, Number(pid));
}

/** The process that the lock file names, if it has that file open. */
export function holderOf(home: string): number | undefined {
  const pid = Number(Deno.readTextFileSync(pathOf(home)));
  return isHeldBy(home, pid) ? pid : undefined;
}

/** The process of the home's keeper, which holds the same kind of lock on the folder of versions. */
export function keeperOf(home: string): number | undefined {
  return exists(pathOf(versionsFolder(home))) ? holderOf(versionsFolder(home)) : undefined;
}

export function isHeldBy(home: string, pid: number): boolean {
  const { dev, ino } = Deno.statSync(pathOf(home));
  try {
    return [...Deno.readDirSync(`/proc/${pid}/fd`)].some(({ name }) => {
      const file = statIfThere(`/proc/${pid}/fd/${name}`);
      return file?.dev === dev && file.ino === ino;
    });
  } catch (thrown) {
    // Another user's process exists, but cannot be inspected.
    return !(thrown instanceof Deno.errors.NotFound);
  }
}

function open(home: string, advice: string): Deno.FsFile {
  try {
    return Deno.openSync(pathOf(home), { create: true, read: true, write: true, mode: 0o600 });
  } catch (thrown) {
    throw new NineError(
      errnoOf(thrown),
      `This user cannot write to the data directory ${home} (${reasonOf(thrown)}): ${advice}`,
    );
  }
}

function pathOf(home: string): string {
  return join(home, "lock");
}

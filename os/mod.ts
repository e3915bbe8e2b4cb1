/**
 * The layer over the operating system: errors, durable files, retries, and the set-up of a process. Every part may
 * import it.
 *
 * @module
 */
export { ABANDONED, surviveAbandonedPromises } from "./abandoned_promises.ts";
export { type BackOff, backOffMs } from "./back_off.ts";
export { denoPath } from "./deno_path.ts";
export { Errno, type ErrnoName, errnoName } from "./errno.ts";
export {
  errnoOf,
  type ErrorKind,
  errorKindOf,
  Exit,
  EXITS,
  ignoreErrno,
  ignoreErrnoSync,
  NineError,
  reasonOf,
  SpecificError,
  withoutStack,
} from "./error.ts";
export { exists, isPresent, statIfThere } from "./exists.ts";
export { isWithin, joinPath, resolvePath } from "./path.ts";
export { removeQuietly } from "./remove_quietly.ts";
export { replaceFile, replaceFileSync, syncFile } from "./replace_file.ts";
export { leaveRemovedDirectory, type StartedWorker, startWorker, type WorkerScope } from "./start_worker.ts";
export { Subscribers } from "./subscribers.ts";

/** Flags for `deno run`, so that SIGUSR1 does not open the inspector. The launcher has the same. */
export const NO_INSPECTOR: readonly string[] = ["--preload", import.meta.resolve("./no_inspector.ts")];

/** The folder with the launcher and the source, without a slash at its end. It is guarded, measured and uninstalled. */
export const PROGRAM_ROOT: string = decodeURIComponent(new URL("..", import.meta.url).pathname).slice(0, -1);

/** The script that starts this program. */
export const LAUNCHER = `${PROGRAM_ROOT}/lux9`;

/** How a client hears of the changes in chosen directories, also those of another node (docs/design/mount.md#inotify). */
import { NineError } from "../../os/mod.ts";

/** Each write is whole lines of JSON, a `WatchRequest` each. A read waits for `WatchReport`s. Closing it ends the watches. */
export const WATCH_PATH = "/log/watch";
/** The directories that one open file may watch. */
export const WATCHES_MAX = 65_536;
const PATH_MAX = 4096;
const NAME_MAX = 1024;
const STAMP_MAX = 64;

/** Starts to watch the directory at `path` under a number that the client chooses. Without a path, it ends that watch. */
export interface WatchRequest {
  readonly id: number;
  readonly path?: string;
}

export interface WatchedFile {
  /** Its qid.path. */
  readonly file: number;
  readonly isDirectory: boolean;
  /** Differs after a change of its contents or attributes. Empty for a directory. */
  readonly stamp: string;
}

/**
 * A watch begins with an `entry` for each name, and `listed`. That is repeated whenever changes may have been missed.
 * Times are ages, since the two ends have different clocks.
 */
export type WatchReport =
  & { readonly id: number }
  & (
    | {
      readonly kind: "entry";
      readonly name: string;
      readonly found: WatchedFile;
      readonly changedMsAgo: number;
      readonly bornMsAgo: number;
    }
    | { readonly kind: "listed" }
    | {
      readonly kind: "change";
      readonly name: string;
      /** Absent if the name is gone. */
      readonly found?: WatchedFile;
      /** The name was made, even if it is gone again. */
      readonly isNew: boolean;
      /** The reader has made the change itself, or gets an invalidation for it. */
      readonly isKnown: boolean;
    }
    | { readonly kind: "ended"; readonly isRefused: boolean }
  );

/** Throws EINVAL for anything else. */
export function parseWatchRequest(line: string): WatchRequest {
  const { id, path } = objectIn(line);
  const isPath = typeof path === "string" && path.length <= PATH_MAX &&
    (path === "/" || path.startsWith("/") && path.slice(1).split("/").every(isName));
  if (isInteger(id) && path === undefined) return { id };
  if (isInteger(id) && isPath) return { id, path };
  throw new NineError(
    "EINVAL",
    `${JSON.stringify(line.slice(0, 80))} is no watch: write lines such as {"id":1,"path":"/data"}`,
  );
}

/** Throws EPROTO for anything else. */
export function parseWatchReport(line: string): WatchReport {
  const { id, kind, name, found: given, changedMsAgo, bornMsAgo, isNew, isKnown, isRefused } = objectIn(line);
  const found = watchedFile(given);
  if (isInteger(id)) {
    if (kind === "listed") return { id, kind };
    if (kind === "ended") return { id, kind, isRefused: isRefused === true };
    if (kind === "entry" && isName(name) && found && isInteger(changedMsAgo) && isInteger(bornMsAgo)) {
      return { id, kind, name, found, changedMsAgo, bornMsAgo };
    }
    if (kind === "change" && isName(name) && (found || given === undefined)) {
      return { id, kind, name, found, isNew: isNew === true, isKnown: isKnown === true };
    }
  }
  throw new NineError("EPROTO", `${JSON.stringify(line.slice(0, 80))} is no report of a watch`);
}

function watchedFile(value: unknown): WatchedFile | undefined {
  const { file, isDirectory, stamp }: Record<string, unknown> = Object(value);
  const isValid = isInteger(file) && typeof stamp === "string" && stamp.length <= STAMP_MAX;
  return isValid ? { file, isDirectory: isDirectory === true, stamp } : undefined;
}

/** Empty for a line that is no JSON object. */
function objectIn(line: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(line));
  } catch {
    return {};
  }
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value.length <= NAME_MAX && !/^\.{0,2}$|[/\0]/.test(value);
}

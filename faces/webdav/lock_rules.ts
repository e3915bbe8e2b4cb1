import { posix } from "node:path";
import { isWithin } from "../../os/mod.ts";

/** Decides which write locks block which changes: RFC 4918, sections 6 and 7. Pure. */

export interface Lock {
  /** `opaquelocktoken:…`. It is no secret: only its user can submit it. */
  readonly token: string;
  readonly path: string;
  /** The same without symbolic links. Absent in the locks that 0.7.0 stored. */
  readonly realPath?: string;
  /** Whether it covers all that is below a folder. */
  readonly deep: boolean;
  readonly exclusive: boolean;
  /** The client's `owner` element as XML, or "". */
  readonly owner: string;
  readonly user: string;
  /** The access token that it was taken with. */
  readonly tokenId: string;
  /** Milliseconds since 1970. */
  readonly expires: number;
}

/** `modify` changes contents or properties. `replace` also removes what is below. `bind` also makes or removes the name. */
export type Change = "modify" | "replace" | "bind";

const TIMEOUT_SECONDS_DEFAULT = 600;
/** Explorer and Office ask for this much. A client that dies blocks others no longer. */
export const TIMEOUT_SECONDS_MAX = 3600;

export function covers(lock: Lock, path: string): boolean {
  return lock.deep ? isWithin(path, lock.path) : path === lock.path;
}

export function conflicts(a: Lock, b: Lock): boolean {
  return (a.exclusive || b.exclusive) && (covers(a, b.path) || covers(b, a.path));
}

/** Whether a change at `path` touches what the lock protects. A folder's lock protects the names in it. */
export function protects(lock: Lock, path: string, change: Change): boolean {
  return covers(lock, path) || change !== "modify" && isWithin(lock.path, path) ||
    change === "bind" && lock.path === posix.dirname(path);
}

/** The path that a refusal names. Another user's lock further down may be in a folder that the caller cannot list. */
export function shownPath(
  lock: Lock,
  path: string,
  { user, isOwner }: { user: string; isOwner: boolean },
): string {
  return isOwner || lock.user === user || isWithin(path, lock.path) ? lock.path : path;
}

/** The first lock that forbids a change. Of the shared locks on one resource, one is enough. */
export function blockingLock(
  locks: readonly Lock[],
  path: string,
  change: Change,
  isSubmitted: (lock: Lock) => boolean,
): Lock | undefined {
  const touched = locks.filter((lock) => protects(lock, path, change));
  const submitted = touched.filter(isSubmitted);
  return touched.find((lock) => {
    const resource = covers(lock, path) ? path : lock.path;
    return !submitted.some((own) => covers(own, resource));
  });
}

/** The seconds that are granted for a `Timeout` header such as `Infinite, Second-4100000000`. */
export function grantedSeconds(header: string | null): number {
  const asked = /Infinite|Second-(\d+)/i.exec(header ?? "");
  if (!asked) return TIMEOUT_SECONDS_DEFAULT;
  return Math.max(1, Math.min(Number(asked[1] ?? Infinity), TIMEOUT_SECONDS_MAX));
}

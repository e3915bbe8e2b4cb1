import { posix } from "node:path";
/** The checks before a request changes anything: its conditions, and the locks of others. */
import { NineError, O } from "../../9p/mod.ts";
import { type Caller, conditionOf, HttpError, withoutBase } from "../http/mod.ts";
import { checkCondition, type Condition, isSameTag } from "../client/files/mod.ts";
import { ignoreErrno, isWithin } from "../../os/mod.ts";
import { locked } from "./answers.ts";
import { lockHolder } from "./file_lock.ts";
import { listHolds, lockTokenOf, submittedTokens } from "./if_header.ts";
import { blockingLock, type Change, covers, type Lock, protects, shownPath } from "./lock_rules.ts";
import type { DavRequest } from "./request.ts";
import { type Resource, resourceAt } from "./resource.ts";

/** 412 unless the `If` header holds. */
export async function checkIf({ raw, base, files, locks, resource, ifLists }: DavRequest): Promise<void> {
  if (ifLists.length === 0) return;
  for (const list of ifLists) {
    // Section 10.4.4: a URL that leads nowhere has no ETag and no locks.
    const about = list.url === undefined
      ? resource
      : await resourceAt(withoutBase(list.url, base), raw, files).catch(() => {});
    // Clients submit a folder's token for a new name in it, without the folder's URL.
    const held = about ? locks.all().filter((lock) => protects(lock, about.path, "bind")) : [];
    if (listHolds(list, about?.info?.etag, held.map(({ token }) => token))) return;
  }
  throw new HttpError(
    412,
    "ESTALE",
    "The If header does not hold: the file has changed, or its lock has ended",
  );
}

/** 412 unless `If-Match`, `If-None-Match` and `If-Unmodified-Since` hold. */
export function checkHttpConditions({ raw, files, resource: { path, info } }: DavRequest): void {
  checkCondition(conditionOf(raw, files, path), path, info);
}

/** The condition that `Files` rechecks at the moment of the change, so that only one of two requests with one ETag wins. */
export function commitCondition({ raw, files, ifLists, resource: { path, info } }: DavRequest): Condition {
  const etag = ifLists.flatMap(({ conditions }) => conditions).find(({ not, value }) =>
    !not && isSameTag(value, info?.etag)
  );
  return { ...conditionOf(raw, files, path), ...etag && { ifMatch: [etag.value] } };
}

/** Section 6.4: a lock's token counts only from the user who took it. Word 2016 sends it in the header of UNLOCK. */
export function submittedBy({ caller, ifLists, raw }: DavRequest): (lock: Lock) => boolean {
  const tokens = new Set([...submittedTokens(ifLists), lockTokenOf(raw)]);
  return (lock) => lock.user === caller.user && tokens.has(lock.token);
}

/** 423 if a WebDAV lock forbids the change. */
export function checkLocks(
  request: DavRequest,
  path: string,
  change: Change,
  isSubmitted = submittedBy(request),
): void {
  const { caller, locks } = request;
  // The node would refuse the change too, but a 423 before that would tell of locks outside the scopes.
  if (caller.scopes?.every((scope) => !scope.write || !isWithin(path, scope.path))) {
    throw new NineError("EACCES", `${caller.user} may not change ${path}: no scope of the token allows it`);
  }
  const lock = blockingLock(locks.all(), path, change, isSubmitted);
  if (lock) throw locked("lock-token-submitted", shownPath(lock, path, caller));
}

/** The locks on a path as a caller may see them. A lock outside the scopes shows only where it binds, and not whose it is. */
export function visibleLocks({ scopes }: Caller, locks: readonly Lock[], path: string): Lock[] {
  const isInScope = (path: string) => scopes?.some((scope) => isWithin(path, scope.path)) ?? true;
  return locks.filter((lock) => covers(lock, path) && isInScope(path))
    .map((lock) => isInScope(lock.path) ? lock : { ...lock, owner: "" });
}

/**
 * Lets a change begin, or throws 423; new locks wait until the result is disposed of. A 9P lock on the file forbids the
 * change too: its holder would go on writing to a file that has lost its name.
 */
export async function admit(
  request: DavRequest,
  { path, info }: Resource,
  change: Change,
): Promise<Disposable> {
  const holder = info?.type === "file" ? await lockHolder(request.files.tree, path) : undefined;
  checkLocks(request, path, change);
  if (holder !== undefined && !request.locks.covering(path).some(({ token }) => holder.includes(token))) {
    throw locked("no-conflicting-lock", path);
  }
  return request.locks.changing(path, change);
}

/** Throws unless the caller may change the resource. 9P has no access(2), so this tries what changes nothing. */
export async function checkWritable(
  { files: { tree }, resource: { path, info } }: DavRequest,
): Promise<void> {
  if (info?.type === "file") return await (await tree.open(path, O.WRONLY)).close();
  await using folder = await tree.walk(info ? path : posix.dirname(path), { follow: true });
  await ignoreErrno(["ENODATA", "EOPNOTSUPP"], folder.setxattr("user.webdav.absent", null));
}

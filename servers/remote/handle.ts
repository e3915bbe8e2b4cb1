import {
  canWrite,
  ConnectionLost,
  type Entry,
  Errno,
  errnoOf,
  type LockRequest,
  NineError,
  O,
  readPage,
  RECALLED,
  type RemoteEntry,
  type RemoteFile,
  type U64,
  type User,
} from "../../9p/mod.ts";
import type { LinkConnection } from "./link.ts";
import type { Dentry } from "./dentry.ts";
import type { LateRead } from "../../9p/outcomes/mod.ts";

/** An open remote file. After its connection has ended, it is reopened when next needed. */
export interface Handle {
  readonly place: Dentry;
  readonly flags: number;
  /** Who opened it. */
  readonly user: User;
  /** The link has only plain files. */
  readonly isPlain: boolean;
  life: LinkConnection;
  file: RemoteFile;
  /** The locks that it holds. */
  locks: readonly LockRequest[];
  /** A lock that was asked for without an answer, which the server may have granted. */
  unansweredLock?: LockRequest | undefined;
  /** Whether its locks have been handed to `HeldLocks.releaseLater`. */
  isReleased?: boolean;
  /** While its locks are not taken again: whether their mount has been told so, and whether it has reacted. */
  doubt?: "reported" | "known" | undefined;
  /** How often its locks came back after a time in which others could take them, and how many of those times their mount knows. */
  gaps?: number;
  gapsReported?: number | undefined;
  /** The first write that no fsync has followed: its era, and when it was answered, by `Date` and by `performance`. */
  unsynced?: { readonly era: number; readonly wallMs: number; readonly monotonicMs: number } | undefined;
  /** The connection on which the current listing began. */
  listedIn?: LinkConnection;
  /** In 9P2000.L: the last page that was listed. After `finishListing`, all entries from there on. */
  page?: Listing & { readonly cookie: U64 };
  /** A read or write was sent since the file was opened, or since a read from its start. */
  isUsed?: boolean;
  lateRead?: LateRead | undefined;
  /** Why it cannot be reopened. */
  failure?: unknown;
  reopening?: Promise<void> | undefined;
  /** In 9P2000 and .u: what was listed so far. */
  listing?: Listing;
}

/** Whether writes go to the end, and the dialect has no word for it. */
export function appendsHere({ flags, life }: Handle): boolean {
  return (flags & O.APPEND) !== 0 && life.client.dialect !== "9P2000.L";
}

/** Whether the error is transient, so that a later attempt may reopen the file. */
export function isTransient(thrown: unknown): boolean {
  return thrown instanceof ConnectionLost || thrown === RECALLED || errnoOf(thrown) === Errno.ENOTCONN;
}

/** The file, and the others on which an owner of its locks has lost locks too, and which are still to be reopened. */
export function lockedTogether(handle: Handle, all: ReadonlySet<Handle>): Handle[] {
  const ownerOf = ({ procId, clientId }: LockRequest) => `${procId} ${clientId}`;
  const owners = new Set(handle.locks.map(ownerOf));
  if (owners.size === 0) return [handle];
  const others = all.values().filter((one) =>
    one !== handle && one.life.client.end && !one.reopening && one.failure === undefined &&
    one.locks.some((lock) => owners.has(ownerOf(lock)))
  );
  return [handle, ...others];
}

/**
 * The locked files that must be reopened before this one, if it is open for writing and has no lock of its own. A database
 * locks one file of its folder to guard the others, and its commit may touch only those.
 */
export function locksBeside(handle: Handle, all: ReadonlySet<Handle>): Handle[] {
  if (handle.locks.length > 0 || !canWrite(handle.flags)) return [];
  return all.values().filter((one) =>
    one.locks.length > 0 && one.life === handle.life && one.place.parent === handle.place.parent
  ).toArray();
}

/** In 9P2000 a listing continues only where the last request ended, so entries are kept to serve other cookies. */
interface Listing {
  readonly entries: RemoteEntry[];
  next: U64;
  isEnd: boolean;
}

/** The approximate size of an entry on the wire. */
const ENTRY_BYTES = 32;
const PAGE_BYTES_MIN = 2048;
const PAGE_BYTES_MAX = 64 * 1024;
/** Entries that one open directory may keep in memory. */
const LISTED_MAX = 1_000_000;

/** About `max` entries after `cookie`; none at the end. */
export async function listFrom(
  handle: Handle,
  cookie: U64,
  max: number,
  signal?: AbortSignal,
): Promise<Entry[]> {
  if (cookie === 0) handle.listedIn = handle.life;
  else if (handle.listedIn !== handle.life && !handle.listing?.isEnd) return listKept(handle, cookie, max);
  const bytes = Math.min(Math.max(max * ENTRY_BYTES, PAGE_BYTES_MIN), PAGE_BYTES_MAX);
  if (handle.life.client.dialect !== "9P2000.L") {
    return await listClassic(handle, Number(cookie), max, signal);
  }
  // A node reads on to fill its reply, so it has met the end before its client asks for it.
  const last = handle.page;
  if (cookie !== 0 && last?.cookie === cookie && last.entries.length === 0) return [];
  let at = cookie;
  while (true) {
    const page = await readPage(handle.file, at, bytes, signal);
    if (page.isEnd || page.entries.length > 0) {
      handle.page = { ...page, cookie, entries: [...page.entries] };
      return page.entries;
    }
    at = page.next;
  }
}

/** Reads the rest of a listing that is under way, since its cookies mean nothing to another version of the server. */
export async function finishListing(handle: Handle, signal: AbortSignal): Promise<void> {
  const listing = handle.listing ?? handle.page;
  if (listing && handle.listedIn === handle.life) await readUpTo(Infinity, listing, handle.file, signal);
}

/** Goes on with a listing that began on an earlier connection. */
function listKept({ page }: Handle, cookie: U64, max: number): Entry[] {
  const start = (page?.entries.findIndex((entry) => entry.cookie === cookie) ?? -1) + 1;
  if (page?.isEnd && (start > 0 || cookie === page.cookie)) return page.entries.slice(start, start + max);
  throw new NineError(
    "EIO",
    "The connection was lost in the middle of the listing: list the directory again",
  );
}

/** Cookies are one more than the entry's index in what was listed. */
async function listClassic(
  handle: Handle,
  cookie: number,
  max: number,
  signal?: AbortSignal,
): Promise<Entry[]> {
  if (cookie === 0 || !handle.listing) handle.listing = { entries: [], next: 0, isEnd: false };
  const { listing } = handle;
  await readUpTo(cookie, listing, handle.file, signal);
  return listing.entries.slice(cookie, cookie + max).map((entry, i) => ({
    ...entry,
    cookie: cookie + i + 1,
  }));
}

/** Reads on until the listing has more than `count` entries, or ends. */
async function readUpTo(
  count: number,
  listing: Listing,
  dir: RemoteFile,
  signal?: AbortSignal,
): Promise<void> {
  const { entries } = listing;
  while (entries.length <= count && !listing.isEnd) {
    const page = await readPage(dir, listing.next, PAGE_BYTES_MAX, signal);
    listing.isEnd = page.isEnd;
    listing.next = page.next;
    entries.push(...page.entries);
    if (entries.length > LISTED_MAX) {
      throw new NineError(
        "ENOBUFS",
        `A remote directory has more than ${LISTED_MAX} entries, too many to keep`,
      );
    }
  }
}

import type { U64 } from "../qid.ts";
import { NineError } from "../../os/mod.ts";
import { checkName } from "../server/dialects/names.ts";
import type { Page, RemoteEntry } from "./dialects/verbs.ts";
import { verbsOf } from "./dialects/verbs_of.ts";
import type { RemoteFile } from "./remote_file.ts";

/** The largest request of a listing. Any stat of 9P2000 fits into it. */
const PAGE_BYTES = 64 * 1024;
/** Room for an entry of 9P2000.L with the longest name that Linux can list, so that an overlong name is seen and refused. */
const DIRENT_BYTES_MAX = 24 + 4095;

/** The names that each listing under way has given. Names beyond the bound are not checked for repeats. */
const listedNames = new WeakMap<RemoteFile, Set<string>>();
const LISTED_NAMES_MAX = 100_000;

/** All entries of an open directory, from its start. */
export async function* list(dir: RemoteFile, signal?: AbortSignal): AsyncGenerator<RemoteEntry> {
  let at: U64 = 0;
  while (true) {
    const page = await readPage(dir, at, PAGE_BYTES, signal);
    if (page.isEnd) return;
    yield* page.entries;
    at = page.next;
  }
}

/**
 * About `bytes` bytes of entries from `at` on: 0, a page's `next`, or in .L any entry's cookie. Throws EPROTO
 * for a name that no file can have: callers may safely use the names in paths.
 */
export async function readPage(dir: RemoteFile, at: U64, bytes: number, signal?: AbortSignal): Promise<Page> {
  const { client } = dir;
  // Many servers answer with no bytes if the next entry does not fit, which looks like the end. So each request has room
  // for any entry, whatever the directory's iounit is: Plan 9's ramfs leaves that unset, and it is then as small as 128.
  const entryBytesMax = client.dialect === "9P2000.L" ? DIRENT_BYTES_MAX : PAGE_BYTES;
  const count = Math.max(Math.min(bytes, dir.iounit), entryBytesMax);
  const page = await requestPage(dir, at, Math.min(count, client.iounit), signal);
  if (!page.isEnd && page.next === at) {
    throw new NineError("EPROTO", `The server's listing does not advance past ${at}`);
  }
  for (const { name } of page.entries) {
    try {
      checkName(name);
    } catch {
      throw new NineError(
        "EPROTO",
        `The server lists ${JSON.stringify(name.slice(0, 300))}, which is not a file name`,
      );
    }
  }
  return client.dialect === "9P2000" ? withoutRepeats(dir, at, page) : page;
}

/** Open directories whose first page looked like one of p9ufs. */
const suspects = new WeakSet<RemoteFile>();
/** Few servers need this, and short commands must start fast. */
const loadP9ufs = (): Promise<typeof import("./p9ufs_listing.ts")> =>
  import(import.meta.resolve("./p9ufs_listing.ts"));

/** A page of a listing. Only directories of p9ufs cost more than one request. */
async function requestPage(
  dir: RemoteFile,
  at: U64,
  count: number,
  signal?: AbortSignal,
): Promise<Page> {
  const fresh = suspects.has(dir) ? await (await loadP9ufs()).pageByNewFid(dir, at, signal) : undefined;
  if (fresh) return fresh;
  const page = await verbsOf(dir.client).list(dir.fid, at, count, signal);
  if (at === 0 && page.hasQidTypes && page.entries.every(({ cookie }, i) => cookie === i + 1)) {
    suspects.add(dir);
  }
  return page;
}

/** A union directory of Plan 9 lists a name once for each member that has it. A walk finds only the first. */
function withoutRepeats(dir: RemoteFile, at: U64, page: Page): Page {
  if (at === 0) listedNames.set(dir, new Set());
  const names = listedNames.get(dir);
  if (!names) return page;
  const entries = page.entries.filter(({ name }) => {
    if (names.has(name)) return false;
    if (names.size === LISTED_NAMES_MAX) {
      console.warn(
        `lux9: The server lists more than ${LISTED_NAMES_MAX} names in one directory. If that is a union, later names may appear twice`,
      );
    }
    if (names.size <= LISTED_NAMES_MAX) names.add(name);
    return true;
  });
  if (page.isEnd) listedNames.delete(dir);
  return { ...page, entries };
}

import {
  bytesOfName,
  type Entry,
  Errno,
  errnoOf,
  NineError,
  O,
  type RequestContext,
  S,
} from "../../../9p/mod.ts";
import { type FileSystem, Handles, type Operations } from "../file_system.ts";
import { Slots } from "../../../lib/async/slots.ts";
import type { Inode } from "../inodes.ts";
import { abi, Fopen } from "../kernel/abi.ts";
import { looksComputed, STORED_PATH_MIN } from "../../../9p/client_only.ts";
import { indexAfter, type Listed, listed, RECIPE_SUFFIX, sortByOffset } from "../listing_offsets.ts";
import { type Reply, type Request, UNINTERRUPTED } from "../kernel/request.ts";

/** A server whose listing never ends must not take all memory. */
const ENTRIES_MAX = 2_000_000;
const PAGE_ENTRIES = 2048;
/** How often a listing restarts after losing its connection. */
const RETRIES_MAX = 2;
/** Lookups for listings that may be under way; a node allows a session 1,024 requests. */
const LOOKUPS_MAX = 128;
const PLUS_BYTES = abi.entry_out.bytes + abi.attr.bytes;
/** How long the entries that were read at the open are good for the first READDIR. */
const EARLY_MS = 100;

interface Listing {
  entries?: Listed[];
  early?: { readonly entries: Listed[]; readonly untilMs: number; readonly changes: number };
  readonly isCaching: boolean;
  /** The thread that opened it. */
  readonly opener: number;
}

/** Listings. Each is read whole at its start, so that it outlasts connections. */
export function directoryOperations(
  fs: FileSystem,
  onListed: (dir: Inode, entries: readonly Listed[]) => void,
): Operations {
  const { server } = fs;
  const listings = new Handles<Listing>();
  const slots = new Slots(LOOKUPS_MAX);

  function whileOpen<T>(
    dir: Inode,
    call: RequestContext,
    action: (node: object, handle: unknown) => Promise<T>,
  ): Promise<T> {
    return fs.through(dir, undefined, async (node) => {
      // A remote tree's root does not wait for its server when it is opened, but does for this.
      if (dir === fs.inodes.root) await Promise.allSettled([server.statfs(node, call)]);
      const handle = await server.open(node, O.RDONLY, call);
      try {
        return await action(node, handle);
      } finally {
        Promise.allSettled([server.close(node, handle, UNINTERRUPTED)]);
      }
    });
  }

  function list(dir: Inode, call: RequestContext, retries = RETRIES_MAX): Promise<Listed[]> {
    return whileOpen(dir, call, async (node, handle) => {
      const record = fs.cache.serial && fs.cache.names.listing(dir);
      const above = dir.dentries[0]?.dir ?? dir;
      const entries = [listed({ ...dir.attr, name: "." }), listed({ ...above.attr, name: ".." })];
      for (let cookie: Entry["cookie"] = 0; entries.length <= ENTRIES_MAX;) {
        const page: Entry[] = await server.list(node, handle, cookie, PAGE_ENTRIES, false, call);
        if (page.length === 0) {
          record?.(fs.cache.isReportedAtOnce(dir) ? entries : undefined);
          onListed(dir, entries);
          return sortByOffset(entries);
        }
        // Outputs come and go without a change of their directory.
        if (page.some(({ name }) => name.endsWith(RECIPE_SUFFIX))) dir.pagesOf = undefined;
        entries.push(...page.map(listed));
        cookie = page.at(-1)!.cookie;
      }
      throw new NineError("EOVERFLOW", `A directory of more than ${ENTRIES_MAX} names`);
    }).catch((thrown) => {
      if (retries === 0 || errnoOf(thrown) !== Errno.EIO) throw thrown;
      return list(dir, call, retries - 1);
    });
  }

  /**
   * The kernel keeps the listing of a watched directory for as long as each open finds the directory unchanged. One handle at a
   * time uses it: `fuse_readdir_cached` may take an offset that another handle's newer listing lacks for the end.
   */
  async function cacheFlags(dir: Inode, call: RequestContext): Promise<number> {
    const seconds = fs.cache.watchedSec(dir);
    if (seconds === 0) return 0;
    const { surprises } = fs.cache;
    // After a change through this mount, the kernel drops its listing by itself.
    const isConfirmed = dir.pagesOf !== undefined && dir.confirmedAt === surprises && fs.cache.isCurrent(dir);
    const attr = isConfirmed ? dir.attr : await fs.getattr(dir, undefined, call);
    dir.confirmedAt = surprises;
    // A new listing renews the leases of all its names at once.
    if (performance.now() > dir.listedUntilMs) dir.pagesOf = undefined;
    const isRight = fs.cache.revalidate(dir, attr);
    if (!isRight) dir.listedUntilMs = performance.now() + seconds * 1000;
    // An older listing that is still being read would fill the cache again.
    if (!isRight && dir.hasCachingHandle) dir.pagesOf = undefined;
    const flags = (isRight ? Fopen.KEEP_CACHE : 0) | (dir.hasCachingHandle ? 0 : Fopen.CACHE_DIR);
    dir.hasCachingHandle = true;
    return flags;
  }

  /**
   * Undefined if the kernel has the entry cached or must look it up itself: a getattr may compute a file without a
   * version, and the kernel would not keep a member of a computed directory.
   */
  function lookAhead(
    dir: Inode,
    { name, qid, mode }: Listed,
    call: Request,
  ): Promise<Reply | undefined> | undefined {
    if (name === "." || name === "..") return undefined;
    const isMember = fs.isNode && qid.path < STORED_PATH_MIN &&
      ((dir.attr.mode & 0o222) === 0 || looksComputed(dir.attr));
    if ((mode & S.IFMT) === S.IFREG && (qid.version === 0 || isMember)) return undefined;
    const known = dir.children?.get(name);
    if (known?.attr.qid.path === qid.path && known.cachedUntilMs > performance.now()) return undefined;
    return lookUpInTurn(dir, name, call);
  }

  async function lookUpInTurn(dir: Inode, name: string, call: Request): Promise<Reply | undefined> {
    const release = await slots.take();
    return await fs.lookup(dir, name, call).catch(() => undefined).finally(release);
  }

  /** Throws ESTALE if the listing reveals that the opener's path led to a directory that has moved. */
  async function listFirst(dir: Inode, request: Request, opener: number): Promise<Listed[]> {
    // The attributes that go with the names get the longer lease only once that is known.
    const [, entries] = await Promise.all([fs.cache.learn(dir, request), list(dir, request)]);
    fs.moves.outdatedPaths.check(opener, dir);
    return entries;
  }

  async function read(request: Request, dir: Inode, isPlus: boolean): Promise<Reply> {
    const { fh, offset, size } = request.take(abi.read_in);
    const listing = listings.get(fh);
    const { early } = listing;
    listing.early = undefined;
    if (early?.changes === fs.cache.changes && performance.now() < early.untilMs) {
      listing.entries = early.entries;
    } else if (!listing.entries) listing.entries = await listFirst(dir, request, listing.opener);
    else if (offset === 0) listing.entries = await list(dir, request);
    const page: { entry: Listed; name: Uint8Array }[] = [];
    let room = size;
    for (let at = indexAfter(listing.entries, offset); at < listing.entries.length; at++) {
      const entry = listing.entries[at];
      const name = bytesOfName(entry.name);
      room -= (isPlus ? PLUS_BYTES : 0) + abi.dirent.bytes + name.length + padding(name);
      if (room < 0) break;
      page.push({ entry, name });
    }
    const lookups = isPlus ? page.map(({ entry }) => lookAhead(dir, entry, request)) : [];
    const found = lookups.some(Boolean) ? await Promise.all(lookups) : [];
    return (out) =>
      page.forEach(({ entry: { qid, mode, offset }, name }, i) => {
        if (found[i]) found[i](out);
        else if (isPlus) out.zeros(PLUS_BYTES);
        const dirent = {
          ino: BigInt(qid.path),
          off: offset,
          namelen: name.length,
          type: (mode & S.IFMT) >>> 12,
        };
        out.put(abi.dirent, dirent).data(name).zeros(padding(name));
      });
  }

  return {
    async OPENDIR(request, dir) {
      const opener = request.header.pid;
      // After ESTALE the kernel repeats an open, but not a read, and a shell's glob hides that error. So another node's
      // directory is listed now. O_NONBLOCK marks opendir(3), as opposed to an open for fsync(2) or openat(2).
      const isForListing = (request.take(abi.open_in).flags & O.NONBLOCK) !== 0;
      const listsNow = isForListing && fs.isDistant(dir.place?.dir);
      // A new recipe may make a file under this name. ESTALE then makes the kernel look the name up again.
      if (!isForListing && fs.isNode && looksComputed(dir.attr)) await fs.getattr(dir, undefined, request);
      const entries = listsNow ? await listFirst(dir, request, opener) : undefined;
      const early = entries && { entries, untilMs: performance.now() + EARLY_MS, changes: fs.cache.changes };
      const open_flags = await cacheFlags(dir, request);
      const fh = listings.add({ isCaching: (open_flags & Fopen.CACHE_DIR) !== 0, opener, early });
      return (out) => out.put(abi.open_out, { fh, open_flags });
    },
    READDIR: (request, dir) => read(request, dir, false),
    READDIRPLUS: (request, dir) => read(request, dir, true),
    FSYNCDIR: (request, dir) =>
      whileOpen(dir, request, async (node, handle) => await server.fsync(node, handle, false, request)),
    RELEASEDIR(request, dir) {
      if (listings.remove(request.take(abi.release_in).fh).isCaching) dir.hasCachingHandle = false;
    },
  };
}

/** Entries start at multiples of 8. */
function padding(name: Uint8Array): number {
  return -name.length & 7;
}

import {
  type CachingContext,
  canRead,
  canWrite,
  type Entry,
  IDENTITY_XATTR,
  type MaybePromise,
  NineError,
  O,
  Qt,
  type RequestContext,
  type U64,
  UPTIME_XATTR,
} from "../../../9p/mod.ts";
import { Found, LOOK_BYTES_MAX, LOOK_ENTRIES_MAX, looksStored, Step } from "../../../9p/leases/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";
import type { Handle } from "../handle.ts";
import type { Connect } from "../link.ts";
import type { OpenFiles } from "../open_files.ts";
import type { Dentry } from "../dentry.ts";
import { openFilesOf, type Remote, remote, type RemoteOptions } from "../remote.ts";
import { type CachedServer, withStaleAnswers } from "./allow_stale.ts";
import { type Clock, WALL_CLOCK } from "./leases.ts";
import { ListingPage } from "./listing_page.ts";
import { isDirectory, Lookups } from "./lookups.ts";
import { type Allowance, ReadAhead } from "./read_ahead.ts";
import { allowsStale } from "./stale_sessions.ts";
import { LockedFiles } from "../locked_files.ts";

type Server = Remote["server"];

export interface CachedRemote extends Omit<Remote, "server"> {
  readonly server: CachedServer;
  /** The other node has reported a change by another way, so the cache must get the news before it answers again. */
  outdateCache(): void;
}

export interface CachedRemoteOptions extends RemoteOptions {
  readonly clock?: Clock | undefined;
  /** Tells this node's mounts to check the name and attributes of a file again. */
  onDoubt(file: U64): void;
}

const READ_AHEAD_BYTES_MAX = 8 * 1024 * 1024;
/** Open directories whose entries are kept. */
const PAGES_MAX = 32;
const PAGE_BYTES = 4096;
const NO_SUCH_XATTR = new NineError("ENODATA", "Another node shows only the attributes in user.*");

/** Like `remote`, for the tree of another node. With a node that grants no leases, every request is passed on as it is. */
export function cachedRemote(connect: Connect, options: CachedRemoteOptions): CachedRemote {
  const tree: Remote = remote(connect, {
    ...options,
    asksForLeases: true,
    reclaimsLocks: true,
  });
  const plain = tree.server;
  const files = openFilesOf.get(plain)!;
  files.locked = new LockedFiles(files.handles, tree.address);
  const lookups = new Lookups(plain, files.requester, options.clock ?? WALL_CLOCK, options.onDoubt);
  const server: Server = { ...plain, ...metadata(lookups), ...contents(lookups, files), ...changes(lookups) };
  return Object.assign(tree, {
    server: withStaleAnswers(server, lookups, files),
    outdateCache: () => lookups.leasesOf()?.expectNews(),
  });
}

function metadata(lookups: Lookups): Partial<Server> {
  const { plain } = lookups;
  return {
    walk: (dir, name, call) => lookups.walk(dir, name, call),
    getattr(node, handle, call) {
      if (call.needsCurrentAttributes || handle && call.needsCurrentLength) {
        return plain.getattr(node, handle, call);
      }
      const dentry = handle?.place ?? node;
      const file = lookups.cached(dentry, call);
      // A reader in a volume may still have the version that it opened.
      if (file && (!handle || canWrite(handle.flags) || handle.file.qid.version === file.qid.version)) {
        dentry.qid = { ...file.qid };
        return lookups.leasesOf()!.attrOf(file)!;
      }
      return !handle && lookups.canLookAt(dentry)
        ? lookups.getattr(dentry, call)
        : plain.getattr(dentry, handle, call);
    },
    readlink: (dentry, call) => lookups.cached(dentry, call)?.target || plain.readlink!(dentry, call),
    listxattr: (dentry, call) =>
      lookups.cached(dentry, call)?.lacksXattrs ? [] : plain.listxattr!(dentry, call),
    getxattr(dentry, name, call) {
      if (
        !name.startsWith("user.") && name !== IDENTITY_XATTR && name !== UPTIME_XATTR &&
        lookups.canLookAt(dentry)
      ) {
        throw NO_SUCH_XATTR;
      }
      return plain.getxattr!(dentry, name, call);
    },
  };
}

/** Opens, listings, reads and locks. */
function contents(lookups: Lookups, files: OpenFiles): Partial<Server> {
  const { plain } = lookups;
  const allowance: Allowance = { bytes: READ_AHEAD_BYTES_MAX };
  const readAheads = new WeakMap<Handle, ReadAhead>();
  const pages = new Map<Handle, ListingPage>();

  function keep(handle: Handle, page: ListingPage): ListingPage {
    handle.listedIn = handle.life;
    pages.set(handle, page);
    evictOldest(pages, PAGES_MAX);
    return page;
  }

  async function open(node: Dentry, flags: number, call: RequestContext): Promise<Handle> {
    const bytes = canWrite(flags) ? 0 : LOOK_BYTES_MAX;
    const count = node.qid.type & Qt.DIR ? LOOK_ENTRIES_MAX : bytes;
    if (flags & O.TRUNC) await files.locks.admit(call);
    const looked = await lookups.open(node, { steps: Step.OPEN, flags, count }, call);
    if (!looked) return await plain.open!(node, flags, call);
    const { life, file, place, leases, reply } = looked;
    const handle = files.opened({ life, file, place, flags, user: call.user });
    if (allowsStale(call) && !canWrite(flags)) leases.answers.addOpened(reply);
    if (reply.found & Found.LISTED) keep(handle, new ListingPage(leases, reply, 0));
    else if (reply.found & Found.READS_AHEAD && canRead(flags)) {
      readAheads.set(handle, new ReadAhead(handle, files, allowance, leases, reply));
    }
    return handle;
  }

  async function openVerified(dentry: Dentry, flags: number, call: RequestContext): Promise<Handle> {
    const directories = lookups.remembered.leadingTo(dentry).filter(isDirectory);
    const canLook = lookups.canLookAt(dentry);
    const isReader = !canWrite(flags);
    if (!canLook && !isReader) await lookups.verifyNames(directories, "asking", call);
    // A reader is checked too, since `mv` may copy a file and then remove its name.
    const check = isReader ? lookups.beginCheck(directories, call) : undefined;
    const handle = await (canLook ? open(dentry, flags, call) : plain.open!(dentry, flags, call));
    try {
      if (handle.place !== dentry) {
        // A client would look for the new directory's names in the old one, and `find -delete` would remove them there.
        if (!isDirectory(dentry) && (!call.needsSameFile || flags & O.TRUNC)) return handle;
        throw new NineError("ESTALE", "The other node has just replaced the file");
      }
      await check?.();
      return handle;
    } catch (thrown) {
      pages.delete(handle);
      readAheads.get(handle)?.close();
      await plain.close!(dentry, handle, call);
      throw thrown;
    }
  }

  async function listWithAttributes(
    handle: Handle,
    cookie: U64,
    max: number,
    call: RequestContext,
  ): Promise<Entry[]> {
    const entries = await files.use(handle, call.signal, async ({ fid }) => {
      const leases = lookups.leasesOf(handle.life);
      // A cookie means nothing on another connection.
      if (!leases || cookie !== 0 && handle.listedIn !== handle.life) return undefined;
      const reply = await leases.look({ fid, steps: Step.LIST, cookie, count: max }, call.signal);
      return keep(handle, new ListingPage(leases, reply, cookie)).read(cookie, max, call);
    });
    return entries ?? await files.list(handle, cookie, max, call.signal);
  }

  return {
    open: (dentry, flags, call) =>
      looksStored(dentry.qid) ? openVerified(dentry, flags, call) : plain.open!(dentry, flags, call),
    list(dir, handle, cookie, max, withAttr, call) {
      const entries = pages.get(handle)?.read(cookie, max, call);
      if (entries) return entries;
      if (cookie === 0) pages.delete(handle);
      if (withAttr && lookups.canLookAt(dir)) return listWithAttributes(handle, cookie, max, call);
      return plain.list!(dir, handle, cookie, max, withAttr, call);
    },
    read: (dentry, handle, offset, into, call) =>
      readAheads.get(handle)?.read(offset, into, call, lookups.leasesOf(handle.life)) ??
        plain.read!(dentry, handle, offset, into, call),
    async close(dentry, handle, call) {
      readAheads.get(handle)?.close();
      const isStored = pages.delete(handle) || readAheads.delete(handle);
      const holdsNothing = handle.locks.length === 0 && !(handle.file.qid.type & Qt.EXCL);
      if (isStored && holdsNothing && !canWrite(handle.flags)) {
        // Nothing is lost if the close of a reader fails, so nobody waits for it.
        Promise.allSettled([files.close(handle, files.link.closing)]);
        return;
      }
      await plain.close!(dentry, handle, call);
      // An editable computed file is saved into its source at this moment.
      if (canWrite(handle.flags) && !looksStored(handle.file.qid)) lookups.leasesOf()?.expectNews();
    },
    locks(dentry, handle) {
      const locks = plain.locks!(dentry, handle);
      return locks && {
        getlock: locks.getlock,
        async lock(lock, call) {
          const isTaken = await locks.lock(lock, call);
          // The new holder must see all that the last one did, also if inotify has not reported it yet.
          if (isTaken && lock.type !== "unlock") lookups.leasesOf()?.reset();
          return isTaken;
        },
      };
    },
  };
}

/** Every change goes to the other node before it returns. Its new attributes come back in the same round trip. */
function changes(lookups: Lookups): Partial<Server> {
  const { plain } = lookups;

  function change<T>(
    dentry: Dentry,
    call: RequestContext,
    act: (chained: CachingContext) => MaybePromise<T>,
  ): MaybePromise<T> {
    const leases = looksStored(dentry.qid) ? lookups.leasesOf() : undefined;
    if (!leases) return act(call);
    // With `seen`, the walk to a new name is sent behind its creation.
    return leases.follow(
      call.signal,
      () => act({ user: call.user, signal: call.signal, session: call.session, seen: new Map() }),
    );
  }

  /** A change that destroys data is worth a round trip for "asking". */
  function verify(dentry: Dentry, by: "asking" | "leases", call: RequestContext): Promise<unknown> {
    return Promise.all([
      lookups.verify(dentry, call),
      lookups.verifyNames(lookups.uncheckedNames(dentry, call), by, call),
    ]);
  }

  /** A change of the last of the dentries, which is made only if the other node still finds all of them by their names. */
  function changeChecked(
    dentries: readonly Dentry[],
    call: RequestContext,
    act: (call: RequestContext) => MaybePromise<void>,
  ): Promise<void> {
    return lookups.checked(
      dentries,
      call,
      () => Promise.all(dentries.map((dentry) => verify(dentry, "asking", call))),
      async (own) => await change(dentries.at(-1)!, own, () => act(own)),
    );
  }

  /** A new name follows a walk, which has brought the news unless the cache has answered it. */
  function verifyForNew(dir: Dentry, name: string, call: RequestContext): Promise<unknown> {
    return verify(dir, allowsStale(call) && lookups.takeSaidMissing(dir, name) ? "asking" : "leases", call);
  }

  return {
    write(dentry, handle, offset, data, call) {
      const write = () => plain.write!(dentry, handle, offset, data, call);
      // Whole pages in the middle of a file are usually followed by more writes, not by a stat.
      return offset > 0 && data.length % PAGE_BYTES === 0 ? write() : change(dentry, call, write);
    },
    fsync: (dentry, handle, dataOnly, call) =>
      change(dentry, call, () => plain.fsync!(dentry, handle, dataOnly, call)),
    async setattr(dentry, wanted, handle, call) {
      const isHarmless = wanted.size === undefined && (wanted.mode === undefined || dentry.qid.type & Qt.DIR);
      const set = (own: RequestContext) => plain.setattr!(dentry, wanted, handle, own);
      if (!handle && !isHarmless) return await changeChecked([dentry], call, set);
      if (!handle) await verify(dentry, "leases", call);
      await change(dentry, call, () => set(call));
    },
    async create(dir, name, what, flags, call) {
      await verifyForNew(dir, name, call);
      // The guard must get to check a file that exists already.
      return await change(
        dir,
        call,
        (chained) => plain.create!(dir, name, { ...what, mayExist: false }, flags, chained),
      );
    },
    async make(dir, name, what, call) {
      await verifyForNew(dir, name, call);
      return await change(dir, call, (chained) => plain.make!(dir, name, what, chained));
    },
    link: (dentry, dir, name, call) =>
      changeChecked([dentry, dir], call, (own) => plain.link!(dentry, dir, name, own)),
    async remove(dentry, call) {
      // A fid that has lost its name must not remove the file that has it now.
      const hasName = lookups.cached(dentry, call) !== undefined;
      // Those who hold the dentry need a fid to go on using the file.
      if (hasName && dentry.holds > 0) lookups.bind(dentry, call);
      const checked = hasName ? dentry.parent! : dentry;
      await lookups.checked(
        [checked, dentry.parent ?? checked],
        call,
        () => verify(checked, "asking", call),
        async (own, isConditional) => {
          // A Tremove takes no conditions. With them, the name is known to lead to the file.
          const remove = hasName || isConditional ? plain.unlink : plain.remove!;
          await change(dentry, own, () => remove(dentry, own));
        },
      );
      lookups.remembered.forget(dentry);
    },
    async rename(dentry, dir, name, noReplace, call) {
      const replaced = dir.children.get(name);
      if (replaced?.holds) lookups.bind(replaced, call);
      await changeChecked([dentry, dir], call, (own) => plain.rename!(dentry, dir, name, noReplace, own));
      if (replaced) lookups.remembered.forget(replaced);
    },
    async setxattr(dentry, name, value, flags, call) {
      await verify(dentry, "leases", call);
      await plain.setxattr!(dentry, name, value, flags, call);
      lookups.leasesOf()?.expectNews();
    },
  };
}

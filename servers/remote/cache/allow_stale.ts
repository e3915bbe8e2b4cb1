import {
  type Attr,
  canRead,
  canWrite,
  type MaybePromise,
  type MountedServer,
  NineError,
  O,
  type RequestContext,
  then,
} from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { Dentry } from "../dentry.ts";
import type { Handle } from "../handle.ts";
import type { OpenFiles } from "../open_files.ts";
import { EarlyOpen, EarlyOpens } from "./early_opens.ts";
import type { Leases } from "./leases.ts";
import { isDirectory, type Lookups } from "./lookups.ts";
import { missedBy } from "./missed_changes.ts";
import { allowsStale, StaleSessions } from "./stale_sessions.ts";
import { TreeAhead } from "./tree_ahead.ts";
import { type Destruction, UnseenChanges } from "./unseen_changes.ts";

export type CachedServer = MountedServer<Dentry, Handle | EarlyOpen>;

/**
 * Adds what `lux9 mount --allow-stale` asks for to the server of a cached tree: what such a session sees is at most a second old,
 * and it always sees its own changes. Other sessions get the answers of `server`.
 */
export function withStaleAnswers(
  server: MountedServer<Dentry, Handle>,
  lookups: Lookups,
  files: OpenFiles,
): CachedServer {
  const unseen = new UnseenChanges(lookups.clock);
  const opens = new EarlyOpens(lookups, files, async (early, isMoved, call) => {
    const { paths, hadLostName } = await missedBy(early, isMoved, server, lookups, call);
    for (const path of paths) unseen.note(path, !early.answers.entries);
    early.hadLostName = hadLostName;
  }, ({ path, answers }) => {
    // The new text may have been fetched ahead.
    if (answers.bytes && !unseen.isEmpty) unseen.noteRead(path);
  });
  const sessions = new StaleSessions(lookups.clock);
  files.link.isKept = () => sessions.hasAny();
  const aheads = new WeakMap<Leases, TreeAhead>();

  /** Tells the read-ahead of a request in a directory. If the answer is on its way already, `act` waits for it. */
  function behindAhead<T>(
    dir: Dentry | undefined,
    call: RequestContext,
    tell: (ahead: TreeAhead, path: string[]) => Promise<void> | void,
    act: () => MaybePromise<T>,
  ): MaybePromise<T> {
    // The peeks have the rights of this node, which only its unconfined owner has in full.
    const isWanted = allowsStale(call) && call.user.standing === "owner" && !call.user.scopes;
    const leases = isWanted ? lookups.leasesOf() : undefined;
    const path = leases?.takesPeeks ? dir?.path() : undefined;
    if (!leases || !path?.length) return act();
    const ahead = aheads.getOrInsertComputed(
      leases,
      () => new TreeAhead(leases, files.link.current!.root.fid),
    );
    const coming = tell(ahead, path);
    return coming ? orAborted(coming, call.signal).then(act) : act();
  }

  function openKept(dentry: Dentry, flags: number, call: RequestContext): MaybePromise<Handle | EarlyOpen> {
    return opens.open(dentry, flags, call) ?? then(server.open!(dentry, flags, call), (handle) => {
      if (canRead(flags) && !isDirectory(dentry)) noteSeen(dentry.parent, dentry.name, "read", call);
      return handle;
    });
  }

  /** The mount has read the current file, or has made or moved it. An open that is still being checked must not undo that. */
  function noteSeen(dir: Dentry | undefined, name: string, how: "read" | "made", call: RequestContext): void {
    if (!dir || !allowsStale(call)) return;
    lookups.takeSaidMissing(dir, name);
    const pending = opens.pendingAround(dir);
    const above = pending.length > 0 || !unseen.isEmpty ? dir.path() : undefined;
    if (!above) return;
    const path = [...above, name];
    Promise.allSettled(pending).then(() => how === "read" ? unseen.noteRead(path) : unseen.forget(path));
  }

  /** Before a change that destroys the file at this name. */
  function refuseUnseen(dir: Dentry | undefined, name: string, how: Destruction, call: RequestContext): void {
    const above = allowsStale(call) && !unseen.isEmpty ? dir?.path() : undefined;
    if (above) unseen.refuse([...above, name], how);
  }

  function noteWork(call: RequestContext): void {
    if (!unseen.isEmpty && allowsStale(call)) unseen.noteWork();
  }

  function destroying<T>(
    dentry: Dentry,
    how: Destruction,
    call: RequestContext,
    destroy: () => MaybePromise<T>,
  ): MaybePromise<T> {
    return afterOpens([dentry], call, () => {
      refuseUnseen(dentry.parent, dentry.name, how, call);
      return destroy();
    });
  }

  /** Acts on the handle that the other node knows. */
  function withReal<T>(
    handle: Handle | EarlyOpen,
    call: RequestContext,
    act: (real: Handle) => MaybePromise<T>,
  ): MaybePromise<T> {
    return handle instanceof EarlyOpen ? orAborted(handle.real, call.signal).then(act) : act(handle);
  }

  /** A program may open a file and remove it at once, and must still be able to read it. */
  function afterOpens<T>(
    dentries: (Dentry | undefined)[],
    call: RequestContext,
    change: () => MaybePromise<T>,
  ): MaybePromise<T> {
    const pending = opens.pendingAround(...dentries);
    return pending.length === 0 ? change() : orAborted(Promise.allSettled(pending), call.signal).then(change);
  }

  /** The name may exist although it is kept as missing, and after EEXIST the client looks it up again. */
  function addName<T>(
    dir: Dentry,
    name: string,
    call: RequestContext,
    add: () => MaybePromise<T>,
  ): MaybePromise<T> {
    lookups.forgetAnswers(dir);
    return then(add(), (added) => (noteSeen(dir, name, "made", call), added));
  }

  async function getattrEarly(dentry: Dentry, early: EarlyOpen, call: RequestContext): Promise<Attr> {
    if (opens.isCurrent(early, call)) return await server.getattr(early.dentry, undefined, call);
    const real = await opens.handleOf(early, call);
    return real ? await server.getattr(dentry, real, call) : { ...early.attr, qid: { ...early.attr.qid } };
  }

  /**
   * The kernel behind 9pfuse keeps a name for a second, even if the cache was already wrong about it. After ESTALE it looks the
   * name up again. An open file is exempt, because its stat may be an fstat(2).
   */
  async function getattrByName(dentry: Dentry, call: RequestContext): Promise<Attr> {
    const isOpen = opens.has(dentry) || files.handles.values().some(({ place }) => place === dentry);
    const checking = isOpen ? undefined : lookups.verify(dentry, call);
    return (await Promise.all([server.getattr(dentry, undefined, call), checking]))[0];
  }

  function getattr(
    dentry: Dentry,
    handle: Handle | EarlyOpen | undefined,
    call: RequestContext,
  ): MaybePromise<Attr> {
    if (handle instanceof EarlyOpen) return getattrEarly(dentry, handle, call);
    const checksName = !handle && allowsStale(call) && call.session.is9pfuse && !lookups.cached(dentry, call);
    return checksName ? getattrByName(dentry, call) : server.getattr(dentry, handle, call);
  }

  async function readEarly(
    early: EarlyOpen,
    offset: number,
    count: number,
    call: RequestContext,
  ): Promise<Uint8Array> {
    const isKept = opens.isCurrent(early, call) || opens.continuesKept(early, offset, call);
    const real = isKept ? undefined : await opens.handleOf(early, call);
    early.readUpTo = undefined;
    if (real) return await files.read(real, offset, new Uint8Array(count), call);
    const bytes = early.answers.bytes!.slice(offset, offset + count);
    early.readUpTo = offset + bytes.length;
    return bytes;
  }

  return {
    ...server,
    walk(dir, name, call) {
      if (!allowsStale(call)) return server.walk(dir, name, call);
      sessions.note(call);
      return behindAhead(
        dir,
        call,
        (ahead, path) => ahead.walks(path, name, lookups.knows(dir, name, call)),
        () => then(server.walk(dir, name, call), (found) => (lookups.noteFound(dir, name), found)),
      );
    },
    getattr(dentry, handle, call) {
      if (!allowsStale(call)) return getattr(dentry, handle, call);
      // A listing of /n is no use of this tree.
      if (dentry.parent) sessions.note(call);
      return then(getattr(dentry, handle, call), (attr) => {
        lookups.leasesOf()?.noteShown(attr.qid.path);
        return attr;
      });
    },
    open(dentry, flags, call) {
      noteWork(call);
      if (flags & O.TRUNC) {
        opens.noteChange(dentry);
        return destroying(dentry, "truncate", call, () => server.open!(dentry, flags, call));
      }
      const open = () => openKept(dentry, flags, call);
      // vim empties the file with ftruncate(2), and writes even if that fails.
      if ((flags & (O.ACCMODE | O.APPEND)) === O.WRONLY) return destroying(dentry, "write", call, open);
      if (canWrite(flags)) return open();
      if (!isDirectory(dentry)) {
        return behindAhead(dentry.parent, call, (ahead, path) => ahead.opensFile(path, dentry.name), open);
      }
      return then(
        behindAhead(dentry, call, (ahead, path) => ahead.opensFolder(path), open),
        (handle) => behindAhead(dentry, call, (ahead, path) => ahead.openedFolder(path), () => handle),
      );
    },
    read(dentry, handle, offset, into, call) {
      noteWork(call);
      return handle instanceof EarlyOpen
        ? readEarly(handle, offset, into.length, call)
        : server.read!(dentry, handle, offset, into, call);
    },
    list(dir, handle, cookie, max, withAttr, call) {
      if (!(handle instanceof EarlyOpen)) {
        return then(
          server.list!(dir, handle, cookie, max, withAttr, call),
          (entries) => behindAhead(dir, call, (ahead, path) => ahead.listed(path, entries), () => entries),
        );
      }
      return opens.list(handle, cookie, max, withAttr, call) ??
        withReal(handle, call, (real) => {
          real.listedIn ??= real.life;
          return server.list!(dir, real, cookie, max, withAttr, call);
        });
    },
    close(dentry, handle, call) {
      if (handle instanceof EarlyOpen) return opens.close(handle);
      // Some files take their new contents only now.
      if (canWrite(handle.flags)) lookups.forgetAnswers(handle.place);
      return server.close!(dentry, handle, call);
    },
    write(dentry, handle, offset, data, call) {
      opens.noteChange(dentry);
      return withReal(handle, call, (real) => server.write!(dentry, real, offset, data, call));
    },
    fsync: (dentry, handle, dataOnly, call) =>
      handle
        ? withReal(handle, call, (real) => server.fsync!(dentry, real, dataOnly, call))
        : server.fsync!(dentry, undefined, dataOnly, call),
    locks(dentry, handle) {
      if (!(handle instanceof EarlyOpen)) return server.locks!(dentry, handle);
      return {
        async lock(lock, call) {
          if (lock.type !== "unlock") {
            await orAborted(Promise.allSettled(opens.pendingAround(handle.dentry)), call.signal);
            // Another program may hold the lock on the file that has the name now.
            if (handle.hadLostName) throw new NineError("ESTALE", "The file was replaced: open it again");
            handle.mayHaveLocks = true;
          }
          return await withReal(handle, call, (real) => server.locks!(dentry, real)!.lock(lock, call));
        },
        getlock: async (lock, call) =>
          await withReal(handle, call, (real) => server.locks!(dentry, real)!.getlock(lock, call)),
      };
    },
    signalOf: (tag, handle) => handle instanceof EarlyOpen ? undefined : server.signalOf!(tag, handle),
    setattr(dentry, change, handle, call) {
      const set = () =>
        handle
          ? withReal(handle, call, (real) => server.setattr!(dentry, change, real, call))
          : server.setattr!(dentry, change, undefined, call);
      if (change.size === undefined) {
        return afterOpens(handle || change.mode === undefined ? [] : [dentry], call, set);
      }
      opens.noteChange(dentry);
      return destroying(dentry, "truncate", call, set);
    },
    create: (dir, name, what, flags, call) =>
      addName(dir, name, call, () => server.create!(dir, name, what, flags, call)),
    make: (dir, name, what, call) => addName(dir, name, call, () => server.make!(dir, name, what, call)),
    link: (dentry, dir, name, call) => addName(dir, name, call, () => server.link!(dentry, dir, name, call)),
    remove: (dentry, call) => destroying(dentry, "remove", call, () => server.remove!(dentry, call)),
    unlink: async (dentry, call) =>
      await destroying(dentry, "remove", call, () => server.unlink(dentry, call)),
    async rename(dentry, dir, name, noReplace, call) {
      // A program that has looked for the name must not replace a file that the cache has hidden from it.
      const wasHidden = allowsStale(call) && !noReplace && lookups.takeSaidMissing(dir, name);
      if (wasHidden && await ignoreErrno(["ENOENT"], Promise.resolve(lookups.plain.walk(dir, name, call)))) {
        lookups.forgetAnswers(dir);
        throw new NineError(
          "ESTALE",
          `${JSON.stringify(name)} has just been made on the other node: try again`,
        );
      }
      const replaced = dir.children.get(name);
      const { parent: oldDir, name: oldName } = dentry;
      await afterOpens([dentry, replaced ?? dir], call, () => {
        refuseUnseen(oldDir, oldName, "move", call);
        if (!noReplace) refuseUnseen(dir, name, "replace", call);
        return server.rename!(dentry, dir, name, noReplace, call);
      });
      const [from, to] = unseen.isEmpty ? [] : [oldDir?.path(), dir.path()];
      const isMissed = from && to && unseen.move([...from, oldName], [...to, name]);
      noteSeen(oldDir, oldName, "made", call);
      if (!isMissed) noteSeen(dir, name, "made", call);
    },
  };
}

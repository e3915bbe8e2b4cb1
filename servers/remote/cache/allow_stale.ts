import {
  type Attr,
  canWrite,
  type MaybePromise,
  type MountedServer,
  NineError,
  type RequestContext,
  then,
} from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { Dentry } from "../dentry.ts";
import type { Handle } from "../handle.ts";
import type { OpenFiles } from "../open_files.ts";
import { EarlyOpen, EarlyOpens } from "./early_opens.ts";
import type { Lookups } from "./lookups.ts";
import { allowsStale, StaleSessions } from "./stale_sessions.ts";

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
  const opens = new EarlyOpens(lookups, files);
  const sessions = new StaleSessions(lookups.clock);
  files.link.isKept = () => sessions.hasAny();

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
    const pending = opens.pendingBelow(...dentries);
    return pending.length === 0 ? change() : orAborted(Promise.allSettled(pending), call.signal).then(change);
  }

  /** The name may exist although it is kept as missing, and after EEXIST the client looks it up again. */
  function addName<T>(dir: Dentry, add: () => MaybePromise<T>): MaybePromise<T> {
    lookups.forgetAnswers(dir);
    return add();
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
    const real = opens.isCurrent(early, call) ? undefined : await opens.handleOf(early, call);
    if (real) return await files.read(real, offset, new Uint8Array(count), call);
    return early.answers.bytes!.slice(offset, offset + count);
  }

  return {
    ...server,
    walk(dir, name, call) {
      sessions.note(call);
      return server.walk(dir, name, call);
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
    open: (dentry, flags, call) => opens.open(dentry, flags, call) ?? server.open!(dentry, flags, call),
    read: (dentry, handle, offset, into, call) =>
      handle instanceof EarlyOpen
        ? readEarly(handle, offset, into.length, call)
        : server.read!(dentry, handle, offset, into, call),
    list(dir, handle, cookie, max, withAttr, call) {
      if (!(handle instanceof EarlyOpen)) return server.list!(dir, handle, cookie, max, withAttr, call);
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
    write: (dentry, handle, offset, data, call) =>
      withReal(handle, call, (real) => server.write!(dentry, real, offset, data, call)),
    fsync: (dentry, handle, dataOnly, call) =>
      handle
        ? withReal(handle, call, (real) => server.fsync!(dentry, real, dataOnly, call))
        : server.fsync!(dentry, undefined, dataOnly, call),
    locks(dentry, handle) {
      if (!(handle instanceof EarlyOpen)) return server.locks!(dentry, handle);
      return {
        lock: async (lock, call) =>
          await withReal(handle, call, (real) => {
            handle.mayHaveLocks ||= lock.type !== "unlock";
            return server.locks!(dentry, real)!.lock(lock, call);
          }),
        getlock: async (lock, call) =>
          await withReal(handle, call, (real) => server.locks!(dentry, real)!.getlock(lock, call)),
      };
    },
    signalOf: (tag, handle) => handle instanceof EarlyOpen ? undefined : server.signalOf!(tag, handle),
    setattr: (dentry, change, handle, call) =>
      handle
        ? withReal(handle, call, (real) => server.setattr!(dentry, change, real, call))
        : afterOpens(change.mode === undefined ? [] : [dentry], call, () =>
          server.setattr!(dentry, change, undefined, call)),
    create: (dir, name, what, flags, call) =>
      addName(dir, () => server.create!(dir, name, what, flags, call)),
    make: (dir, name, what, call) => addName(dir, () => server.make!(dir, name, what, call)),
    link: (dentry, dir, name, call) => addName(dir, () => server.link!(dentry, dir, name, call)),
    remove: (dentry, call) => afterOpens([dentry], call, () => server.remove!(dentry, call)),
    unlink: async (dentry, call) => await afterOpens([dentry], call, () => server.unlink(dentry, call)),
    async rename(dentry, dir, name, noReplace, call) {
      // 9P cannot say RENAME_NOREPLACE, so `mv -n` relies on a walk. It must not replace a file that the cache has hidden from it.
      const wasHidden = allowsStale(call) && !noReplace && lookups.takeSaidMissing(dir, name);
      if (wasHidden && await ignoreErrno(["ENOENT"], Promise.resolve(lookups.plain.walk(dir, name, call)))) {
        lookups.forgetAnswers(dir);
        throw new NineError(
          "ESTALE",
          `${JSON.stringify(name)} has just been made on the other node: try again`,
        );
      }
      const replaced = dir.children.get(name);
      await afterOpens([dentry, replaced], call, () => server.rename!(dentry, dir, name, noReplace, call));
    },
  };
}

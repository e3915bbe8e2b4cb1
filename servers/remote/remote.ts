import {
  type Address,
  type Attr,
  type CachingContext,
  type Client,
  ConnectionLost,
  type Created,
  Errno,
  errnoOf,
  formatIdentity,
  IDENTITY_XATTR,
  type MountedServer,
  move,
  moveToFreeName,
  NineError,
  O,
  parseAddress,
  pathOfText,
  plainAttr,
  plainStatfs,
  type Principal,
  Qt,
  type RemoteFile,
  type RequestContext,
  S,
  type Unanswered,
  untilAnswered,
} from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { AppendingHandles } from "./appending_handles.ts";
import { removeByName, renameByName } from "./by_name.ts";
import { afterChange, attrAfter, cloneFor, type Walked, walkWithAttr } from "./chained.ts";
import { newFile } from "./creation.ts";
import type { Handle } from "./handle.ts";
import { type Connect, Link, type LinkOptions } from "./link.ts";
import { LockedFiles } from "./locked_files.ts";
import { OpenFiles } from "./open_files.ts";
import { type Bound, Dentries, type Dentry } from "./dentry.ts";
import { nowhere, Requester, SAME } from "./requester.ts";
import { reprieved } from "./reprieve.ts";

/** A remote tree as a file server. Closing it ends the connection. */
export interface Remote extends AsyncDisposable {
  readonly server: MountedServer<Dentry, Handle>;
  /** The dial string or the name, for messages. */
  readonly address: string;
  readonly isConnected: boolean;
  /**
   * Connects at once, also where there is a connection, which is then replaced without a break: call it when the other side
   * is back, or there is a better way to it.
   */
  renew(): Promise<void>;
  close(): Promise<void>;
}

export interface RemoteOptions extends LinkOptions {
  /**
   * Shows the root as a directory of this owner that nobody else may enter, also before there is a connection. Its time is when
   * the other side came, or was last there. Default: the root of the other side, by a connection that is made at the first attach.
   */
  readonly ownRoot?: { readonly uid: Principal; readonly gid: Principal };
  /** The other side is a node, so that `LockedFiles` applies. "local": it has this machine's clock, except below `/n`. */
  readonly node?: "local" | "distant" | undefined;
}

/** The open files behind a remote's server, for `Handover`. */
export const openFilesOf = new WeakMap<Remote["server"], OpenFiles>();

/** How long after a disconnection opening or listing the root waits, so that `find /` goes on. */
const ROOT_WAIT_MS = 300;

/**
 * The tree behind a 9P connection, in any dialect. Everything is done as the one user that attached
 * (`uname`), unless `claimOf` names others: who may do what here is decided before it gets this far.
 *
 * `to` is an address, a dial string, a function that connects, or a client, which then belongs to this
 * server. When the connection dies, it is made again. Dentries are found again by their paths and checked by
 * their qids (ESTALE), files are opened and locked anew, and requests in flight take effect once (`decide`).
 * Only a file that cannot be reopened gets EIO. While the other side is away, requests wait for `waitMs` from
 * the loss on, and are ENOTCONN then.
 */
export function remote(to: Address | string | Client | Connect, options: RemoteOptions = {}): Remote {
  const link = new Link(typeof to === "string" ? parseAddress(to) : to, options);
  const { ownRoot } = options;
  let known: Dentries | undefined;
  const requester = new Requester(link, () => known!);
  const files = new OpenFiles(requester);
  if (options.node) {
    const hasOtherClock = (dentry: Dentry) => options.node === "distant" || dentry.path()?.[0] === "n";
    files.locked = new LockedFiles(files.handles, link.name, hasOtherClock);
  }
  const appending = new AppendingHandles(
    files,
    async ({ place }, flags, call): Promise<Handle> => await server.open!(place, flags, call),
  );
  link.hasOpenFiles = () => files.handles.size > 0 || files.locks.hasUnreleased;
  /** The root's last known attributes. */
  let rootAttr: Attr | undefined;
  /** Whether the server reports file identities; undefined until it was asked. */
  let reportsIdentities: boolean | undefined = ownRoot ? true : undefined;
  /** The store name in identities, if the server reports none. */
  const store = crypto.randomUUID();

  /** By the open file, where there is one. */
  function through<T>(
    dentry: Dentry,
    handle: Handle | undefined,
    call: RequestContext,
    action: (file: RemoteFile) => Promise<T>,
  ): Promise<T> {
    return handle
      ? files.use(handle, call.signal, action)
      : requester.by(dentry, call, ({ file }) => action(file));
  }

  /** The child of that name, asked for on the other side every time: others change things there too. */
  async function child(dir: Dentry, name: string, call: CachingContext): Promise<Dentry> {
    const before = dir.children.get(name);
    try {
      return await requester.by(dir, call, async (from) => {
        const { file } = from;
        const walked = call.seen
          ? await walkWithAttr(file, name, call.signal)
          : { file: await file.walk([name], call.signal) };
        return arrived(dir, name, walked, from, call);
      });
    } catch (thrown) {
      // Also where its directory has gone: its fid would keep the space of a removed file.
      const isGone = errnoOf(thrown) === Errno.ENOENT || errnoOf(thrown) === Errno.ESTALE;
      if (isGone && before && dir.children.get(name) === before) known!.detach(before);
      throw thrown;
    }
  }

  function arrived(
    dir: Dentry,
    name: string,
    { file, attr }: Walked,
    from: Bound,
    call: CachingContext,
  ): Dentry {
    const dentry = known!.arrived(dir, name, file, from);
    if (attr) call.seen?.set(dentry, attr);
    return dentry;
  }

  /** Creates a name by `send`, exactly once. Returns the connection used, and the new dentry if it came with the reply. */
  async function makeName(
    dir: Dentry,
    name: string,
    call: RequestContext,
    send: (dir: RemoteFile) => Promise<unknown>,
  ) {
    const done = await requester.change(
      { does: "make" },
      { new: { dir, name } },
      call,
      () =>
        requester.once(dir, call, async (from) => {
          const { life, file } = from;
          const walked = await afterChange(send(file), { place: dir, file }, name, call);
          return { life, found: walked && arrived(dir, name, walked, from, call) };
        }),
    );
    return done!;
  }

  async function identity(file: RemoteFile, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return await ignoreErrno(["ENODATA", "EOPNOTSUPP"], file.getxattr(IDENTITY_XATTR, signal));
  }

  /** Of the root at once where the other side is away, so that a listing of the directory above never waits. */
  async function getattr(dentry: Dentry, handle: Handle | undefined, call: RequestContext): Promise<Attr> {
    const isRoot = dentry === known!.root;
    if (isRoot && ownRoot) {
      const seenSec = Math.floor(link.sinceMs / 1000);
      return plainAttr(dentry.qid, S.IFDIR | 0o700, ownRoot.uid, ownRoot.gid, seenSec);
    }
    if (isRoot && rootAttr && !link.isConnected) return { ...rootAttr, qid: { ...rootAttr.qid } };
    const attr = await through(dentry, handle, call, (file) => file.getattr(call.signal));
    // The caller may change the result: the namespace salts the qid in place.
    dentry.qid = { ...attr.qid };
    if (isRoot) rootAttr = { ...attr, qid: dentry.qid };
    return attr;
  }

  const server: MountedServer<Dentry, Handle> = {
    get hasGlobalQids() {
      return reportsIdentities === true;
    },

    async attach(aname, { signal }) {
      if (aname !== "" && aname !== "/") {
        throw new NineError(
          "ENOENT",
          `${JSON.stringify(aname)}: choose the server's tree when you import it`,
        );
      }
      if (ownRoot) {
        known ??= new Dentries(link, { type: Qt.DIR, version: 0, path: pathOfText(link.name) }, true);
        link.start();
        return known.root;
      }
      const { root } = await link.first(signal);
      known ??= new Dentries(link, root.qid);
      // A server may refuse this to a session that may only pass its root.
      reportsIdentities ??= await ignoreErrno(["EACCES"], identity(root, signal)) !== undefined;
      rootAttr ??= await root.getattr(signal);
      return known.root;
    },

    qid: (dentry) => dentry.qid,
    name: (dentry) => dentry.name,
    parent: (dentry) => dentry.parent ?? dentry,
    hold: (dentry) => known!.hold(dentry),
    drop: (dentry) => known!.drop(dentry),
    walk: child,
    moved: (former, dentry) => known!.adoptChildren(former, dentry),
    signalOf: (tag, handle) => handle.life.client.signalOf(tag),

    getattr,
    setattr: (dentry, change, handle, call) =>
      through(dentry, handle, call, async (file) => {
        const admitted = files.locks.admit(call);
        if (admitted) await admitted;
        if (handle && change.size !== undefined) files.resized(handle);
        const setting = file.setattr(change, call.signal);
        return await (files.locked?.changing(dentry, file, setting) ?? setting);
      }),

    async open(dentry, flags, call: CachingContext) {
      const { firstRead, signal } = call;
      function open(clone: RemoteFile): Promise<unknown> {
        const opening = clone.open(flags, signal);
        if (firstRead && reportsIdentities && clone.client.isReady) {
          // The reader asks again after a failure, and then gets the error.
          firstRead.bytes = clone.read(0, firstRead.into, signal).then(
            (count) => firstRead.arrived = firstRead.into.subarray(0, count),
            () => undefined,
          );
          if (firstRead.asksForAttr) firstRead.attr = attrAfter(opening, clone, signal);
        }
        return opening;
      }
      const waitMs = dentry === known!.root ? ROOT_WAIT_MS : undefined;
      const opened = await requester.by(
        dentry,
        call,
        async ({ life, file }) => {
          if (flags & O.TRUNC) await files.locks.admit(call);
          return { life, file: await cloneFor(file, open, reportsIdentities === true, signal) };
        },
        waitMs,
      );
      return files.opened({ ...opened, place: dentry, flags, user: call.user });
    },

    async create(dir, name, what, flags, call: CachingContext): Promise<Created<Dentry, Handle>> {
      // An import has to check the permissions of a file that is there. A mount of a node leaves that to the node.
      const all = flags | O.CREAT | (what.mayExist && call.seen ? 0 : O.EXCL);
      const create = (clone: RemoteFile) => clone.create(name, newFile(what, clone.client), all, call.signal);
      let file!: RemoteFile;
      const { life, found } = await makeName(dir, name, call, async (from) => {
        file = await cloneFor(from, create, reportsIdentities === true, call.signal);
      });
      try {
        const dentry = found?.qid.path === file.qid.path ? found : await made(dir, name, call, file);
        return { node: dentry, handle: files.opened({ life, file, place: dentry, flags, user: call.user }) };
      } catch (thrown) {
        file.letGo();
        throw thrown;
      }
    },
    async make(dir, name, what, call) {
      const send = (file: RemoteFile) => file.make(name, newFile(what, file.client), call.signal);
      return (await makeName(dir, name, call, send)).found ?? await made(dir, name, call);
    },
    close: (_dentry, handle, { signal, dropped }) =>
      appending.both(handle, (one) => files.close(one, signal, dropped)),

    read: (_dentry, handle, offset, into, call) => files.read(handle, offset, into, call),
    write: (_dentry, handle, offset, data, call) =>
      (call.appends ? appending : files).write(handle, offset, data, call),
    list: (dir, handle, cookie, max, _withAttr, { signal }) => {
      if (dir === known!.root && !link.isConnected) throw link.absent();
      return files.list(handle, cookie, max, signal);
    },
    // Its own clients lock the file there too.
    locks: (_dentry, handle) =>
      handle.life.client.dialect === "9P2000.L" ? files.locks.of(handle) : undefined,
    fsync: (dentry, handle, dataOnly, call) =>
      handle
        ? appending.both(handle, (one) => files.fsync(one, dataOnly, call.signal))
        : requester.by(dentry, call, ({ file }) => file.fsync(dataOnly, call.signal)),

    async remove(dentry, call) {
      const { parent: dir, name } = dentry;
      if (!dir) throw new NineError("EBUSY", "The root of the other side cannot be removed");
      await requester.change(
        { does: "remove", file: dentry.qid.path },
        { old: { dir, name } },
        call,
        () =>
          requester.once(
            dentry,
            call,
            async ({ file }) => await (await file.clone(call.signal)).remove(call.signal),
          ).catch((thrown) => removeByName(thrown, requester, dentry, call)),
      );
      known!.detach(dentry);
    },
    async unlink(dentry, call) {
      const dir = dentry.parent!;
      const name = dentry.name;
      await requester.change(
        { does: "remove", file: dentry.qid.path },
        { old: { dir, name } },
        call,
        () =>
          requester.once(dir, call, ({ file }) => {
            const unlinking = file.unlink(name, (dentry.qid.type & Qt.DIR) !== 0, call.signal);
            return afterChange(unlinking, { place: dir, file }, undefined, call);
          }),
      );
      known!.detach(dentry);
    },
    async rename(dentry, dir, name, noReplace, call) {
      const old = { dir: dentry.parent!, name: dentry.name };
      await requester.change(
        { does: "move", file: dentry.qid.path },
        { old, new: { dir, name } },
        call,
        () =>
          requester.onceWithBoth(dir, dentry, call, async (to, file) => {
            const { dialect } = file.client;
            if (dialect !== "9P2000.L" && dentry.parent !== dir) {
              throw new NineError(
                "EXDEV",
                `The server speaks ${dialect}, which renames within a directory only`,
              );
            }
            const moving = noReplace
              ? moveUnlessTaken(file, to, name, call)
              : move(file, to, name, call.signal);
            await afterChange(moving, { place: dir, file: to }, undefined, call);
          }).catch((thrown) => renameByName(thrown, requester, dentry, { dir, name }, call)),
      );
      known!.move(dentry, dir, name);
      if (!reportsIdentities) dentry.unbindBelow();
    },
    async link(dentry, dir, name, call) {
      await requester.change(
        { does: "link", file: dentry.qid.path },
        { new: { dir, name } },
        call,
        () =>
          requester.onceWithBoth(
            dir,
            dentry,
            call,
            (to, file) =>
              afterChange(to.link(file, name, call.signal), { place: dir, file: to }, undefined, call),
          ),
      );
    },
    readlink: (dentry, call) => requester.by(dentry, call, ({ file }) => file.readlink(call.signal)),
    statfs: (dentry, call) =>
      requester.by(
        dentry,
        call,
        ({ file }) =>
          file.client.dialect === "9P2000.L" ? file.statfs(call.signal) : Promise.resolve(plainStatfs()),
      ),

    getxattr: (dentry, name, call) =>
      requester.by(dentry, call, async ({ file }) => {
        if (name !== IDENTITY_XATTR) return await file.getxattr(name, call.signal);
        const found = await identity(file, call.signal);
        if (found) return found;
        const own = { store, file: `${file.qid.path}`, isRelayed: true };
        return new TextEncoder().encode(formatIdentity(own));
      }),
    listxattr: (dentry, call) =>
      requester.by(
        dentry,
        call,
        ({ file }) => file.client.dialect === "9P2000.L" ? file.listxattr(call.signal) : Promise.resolve([]),
      ),
    async setxattr(dentry, name, value, flags, call) {
      const request: Unanswered = flags === 0 && value !== null ? SAME : { does: "once" };
      const send = () =>
        requester.once(dentry, call, async ({ file }) => {
          await file.setxattr(name, value, flags, call.signal);
          // It is set by a clunk, which fails silently with its connection.
          if (file.client.end) throw new ConnectionLost(link.name, file.client.end);
        });
      await untilAnswered(request, { send, look: nowhere });
    },
  };

  openFilesOf.set(server, files);
  return {
    server,
    address: link.name,
    get isConnected() {
      return link.isConnected;
    },
    renew: () => link.renew((connection) => files.needs(connection)),
    close: () => link[Symbol.asyncDispose](),
    [Symbol.asyncDispose]: () => link[Symbol.asyncDispose](),
  };

  /** The dentry of the file just created. ESTALE if another file has taken the name since. */
  async function made(dir: Dentry, name: string, call: RequestContext, file?: RemoteFile): Promise<Dentry> {
    const dentry = await reprieved(call, (later) => child(dir, name, later));
    if (file && dentry.qid.path !== file.qid.path) {
      throw new NineError(
        "ESTALE",
        `${JSON.stringify(name)} was replaced on the server while it was made`,
      );
    }
    return dentry;
  }
}

/** Another server than Lux9's has no rename that replaces nothing, so one of its clients may come between the walk and the rename. */
async function moveUnlessTaken(
  file: RemoteFile,
  dir: RemoteFile,
  name: string,
  { signal }: RequestContext,
): Promise<void> {
  if (await moveToFreeName(file, dir, name, signal)) return;
  await using taken = await ignoreErrno(["ENOENT"], dir.walk([name], signal));
  if (taken) throw new NineError("EEXIST", `${JSON.stringify(name)} already exists`);
  await move(file, dir, name, signal, true);
}

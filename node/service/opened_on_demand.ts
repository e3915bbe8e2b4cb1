import {
  type Attr,
  type FileServer,
  type MaybePromise,
  NineError,
  plainStatfs,
  type Qid,
  Qt,
} from "../../9p/mod.ts";

type Server = FileServer<object>;

export interface OnDemandOptions {
  /** Of the root, as the file server itself has it. */
  readonly path: number;
  /** The root's attributes, where they are known without the file server. */
  attr?(qid: Qid): Attr | undefined;
  /** Nothing is written to it. */
  readonly isReadOnly?: boolean;
}

interface Begun {
  readonly server: Server;
  readonly root: object;
}

/**
 * A file server that is opened at the first request below its root. Requests wait for that and share its
 * failure; the next request tries again. The root stays the same node throughout.
 */
export function openedOnDemand(begin: () => Promise<Server>, options: OnDemandOptions): Server {
  const root = {};
  let begun: Begun | undefined;
  let beginning: Promise<Begun> | undefined;

  async function start(): Promise<Begun> {
    const server = await begin();
    const found = await server.attach("", { user: NOBODY, signal: new AbortController().signal });
    // The root is held for good.
    server.hold?.(found);
    return begun = { server, root: found };
  }

  /** Any node but the root implies that the server is open. */
  function on<T>(node: object, act: (server: Server, node: object) => MaybePromise<T>): MaybePromise<T> {
    if (begun !== undefined) return act(begun.server, inner(node));
    beginning ??= start().finally(() => beginning = undefined);
    return beginning.then(({ server }) => act(server, inner(node)));
  }

  const inner = (node: object) => node === root ? begun!.root : node;
  const known = (): Qid => ({ type: Qt.DIR, version: 0, path: options.path });

  const reads: Server = {
    attach: (aname, call) =>
      aname === "" || aname === "/" ? root : on(root, (server) => server.attach(aname, call)),
    qid: (node) => begun === undefined ? known() : begun.server.qid(inner(node)),
    name: (node) => node === root ? "/" : begun!.server.name(node),
    parent(node) {
      if (node === root) return root;
      const above = begun!.server.parent(node);
      return above === begun!.root ? root : above;
    },
    hold: (node) => node === root ? undefined : begun!.server.hold?.(node),
    drop: (node) => node === root ? undefined : begun!.server.drop?.(node),
    walk: (dir, name, call) => on(dir, (server, dir) => server.walk(dir, name, call)),
    getattr(node, handle, call) {
      const attr = begun === undefined ? options.attr?.(known()) : undefined;
      return attr ?? on(node, (server, node) => server.getattr(node, handle, call));
    },
    open: (node, flags, call) => on(node, (server, node) => server.open?.(node, flags, call)),
    close: (node, handle, call) => begun!.server.close?.(inner(node), handle, call),
    read: (node, handle, offset, into, call) => begun!.server.read!(inner(node), handle, offset, into, call),
    lend: (node, handle, offset, length, call) =>
      begun!.server.lend?.(inner(node), handle, offset, length, call),
    list: (dir, handle, cookie, max, withAttr, call) =>
      begun!.server.list!(inner(dir), handle, cookie, max, withAttr, call),
    readlink: (node, call) => on(node, (server, node) => able(server, "readlink").readlink(node, call)),
    statfs: (node, call) => on(node, (server, node) => server.statfs?.(node, call) ?? plainStatfs()),
    getxattr: (node, name, call) =>
      on(node, (server, node) => able(server, "getxattr").getxattr(node, name, call)),
    listxattr: (node, call) => on(node, (server, node) => server.listxattr?.(node, call) ?? []),
    fsync: (node, handle, dataOnly, call) =>
      on(node, (server, node) => server.fsync?.(node, handle, dataOnly, call)),
  };
  if (options.isReadOnly) {
    const { statfs: _statfs, fsync: _fsync, ...past } = reads;
    return past;
  }
  return {
    ...reads,
    setattr: (node, change, handle, call) =>
      on(node, (server, node) => able(server, "setattr").setattr(node, change, handle, call)),
    create: (dir, name, what, flags, call) =>
      on(dir, (server, dir) => able(server, "create").create(dir, name, what, flags, call)),
    make: (dir, name, what, call) =>
      on(dir, (server, dir) => able(server, "make").make(dir, name, what, call)),
    write: (node, handle, offset, data, call) =>
      begun!.server.write!(inner(node), handle, offset, data, call),
    locks: (node, handle, isLocked) => begun!.server.locks?.(inner(node), handle, isLocked),
    remove: (node, call) => on(node, (server, node) => able(server, "remove").remove(node, call)),
    rename: (node, dir, name, noReplace, call) =>
      on(node, (server, node) => able(server, "rename").rename(node, inner(dir), name, noReplace, call)),
    link: (node, dir, name, call) =>
      on(node, (server, node) => able(server, "link").link(node, inner(dir), name, call)),
    setxattr: (node, name, value, flags, call) =>
      on(node, (server, node) => able(server, "setxattr").setxattr(node, name, value, flags, call)),
  };
}

/** The namespace refuses a request that a server has no method for, but here it sees every method. */
const REFUSALS = {
  readlink: ["EINVAL", "Not a symbolic link"],
  getxattr: ["EOPNOTSUPP", "The file server does not support extended attributes"],
  setattr: ["EROFS", "The file server cannot change attributes"],
  create: ["EROFS", "The file server cannot make files"],
  make: ["EROFS", "The file server cannot make files of this type"],
  remove: ["EROFS", "The file server cannot remove files"],
  rename: ["EROFS", "The file server cannot rename files"],
  link: ["EOPNOTSUPP", "The file server cannot make hard links"],
  setxattr: ["EOPNOTSUPP", "The file server does not support extended attributes"],
} as const;

function able<M extends keyof typeof REFUSALS>(server: Server, method: M): Pick<Required<Server>, M> {
  if (server[method]) return server as Required<Server>;
  const [code, message] = REFUSALS[method];
  throw new NineError(code, message);
}

const NOBODY = { name: "none", groups: new Set<string>(), standing: "none" } as const;

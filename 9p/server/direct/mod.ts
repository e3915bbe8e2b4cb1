/**
 * A session without a wire, for a client in the server's own process.
 *
 * @module
 */
import { O, S } from "../../qid.ts";
import { type ErrnoName, NineError } from "../../../os/mod.ts";
import type { MountedServer } from "../../invalidation.ts";
import { checkNewName } from "../dialects/names.ts";
import type { Engine } from "../engine.ts";
import {
  type Creation,
  type Entry,
  type FileServer,
  plainStatfs,
  type RequestContext,
  then,
  type User,
} from "../file_server.ts";
import { turns } from "../../../lib/async/turns.ts";
import { Calls } from "./calls.ts";
import { type OpenFile, OpenFiles } from "./open_files.ts";
import { keepLateRead, readAfterLate } from "../late_read.ts";

/** Disposing of it closes all that is open and lets go of all that is held, as the end of a connection does. */
export interface DirectSession extends AsyncDisposable {
  /**
   * The engine's tree, with every operation. All is done as the session's user, whichever user a call names.
   * A node may be used only while it is held. The caller is the kernel or as careful: it does not read a
   * directory, or write what it opened to read.
   */
  readonly server: FileServer<object>;
}

/** A read of a stream may block for long, so it must not hold megabytes. */
const STREAM_BYTES_MAX = 64 * 1024;
/** After a page of a listing with so many names, other clients have their turn. */
const LONG_PAGE = 512;

/**
 * It shares locks, exclusive files and the log of errors with the engine's other sessions. With `session`, servers
 * take its calls for those of that session.
 */
export function directSession(engine: Engine, user: User, session?: object): DirectSession {
  const tree = engine.server as FileServer<object>;
  const calls = new Calls(engine, user, session);
  const files = new OpenFiles(engine, calls);
  const held = new Map<object, number>();

  function creation(name: string, what: Creation): Creation {
    checkNewName(name);
    const type = what.mode & S.IFMT || S.IFREG;
    const rdev = type === S.IFCHR || type === S.IFBLK ? what.rdev : undefined;
    return { ...what, mode: type | what.mode, uid: user.name, rdev, flags: undefined };
  }

  function create(dir: object, name: string, what: Creation, flags: number, call: RequestContext) {
    return tree.create?.(dir, name, creation(name, what), flags & ~O.TRUNC, call) ??
      lacks("EROFS", "make files");
  }

  const server: FileServer<object, OpenFile> & Pick<MountedServer, "signalOf"> = {
    signalOf: (tag) => calls.signalOf(tag),
    qid: (node) => tree.qid(node),
    name: (node) => tree.name(node),
    parent: (node) => tree.parent(node),
    hold(node) {
      const count = held.get(node) ?? 0;
      if (count === 0) tree.hold?.(node);
      held.set(node, count + 1);
    },
    drop(node) {
      const count = held.get(node) ?? 0;
      if (count > 1) held.set(node, count - 1);
      else if (held.delete(node)) tree.drop?.(node);
    },

    attach: (aname, by) => calls.run({ request: "Tattach" }, by, (call) => tree.attach(aname, call)),
    walk: (node, name, by) =>
      calls.run({ request: "Twalk", node, name }, by, (call) => {
        checkNewName(name);
        return tree.walk(node, name, call);
      }),
    getattr: (node, open, by) =>
      calls.run({ request: "Tgetattr", node, open }, by, (call) => tree.getattr(node, open?.handle, call)),
    setattr: (node, change, open, by) =>
      calls.run({ request: "Tsetattr", node, open }, by, (call) => {
        if (Object.keys(change).length === 0) return;
        return tree.setattr
          ? tree.setattr(node, change, open?.handle, call)
          : lacks("EROFS", "change attributes");
      }),

    open: (node, flags, by) =>
      calls.run({ request: "Tlopen", node }, by, (call) => files.open(node, flags, call)),
    create: (dir, name, what, flags, by) =>
      calls.run(
        { request: "Tlcreate", node: dir, name },
        by,
        (call) =>
          then(
            create(dir, name, what, flags, call),
            ({ node, handle }) => ({ node, handle: files.made(node, handle) }),
          ),
      ),
    make: (dir, name, what, by) =>
      calls.run({ request: "Tmknod", node: dir, name }, by, (call) => {
        if ((what.mode & S.IFMT || S.IFREG) !== S.IFREG) {
          return tree.make ? tree.make(dir, name, creation(name, what), call) : lacks("EROFS", "make files");
        }
        return then(
          create(dir, name, what, O.RDONLY, call),
          ({ node, handle }) => then(tree.close?.(node, handle, call), () => node),
        );
      }),
    close: (node, open, by) =>
      calls.run({ request: "Tclunk", node, closes: open }, by, (call) => files.close(open, call)),

    read(node, open, offset, into, by) {
      const isStream = tree.qid(node).version === 0;
      const bytesMax = isStream ? STREAM_BYTES_MAX : calls.account.readBytesMax;
      const room = into.byteLength > bytesMax ? into.subarray(0, bytesMax) : into;
      let own: Uint8Array | undefined;
      const keep = () => own = new Uint8Array(room.byteLength);
      const onLate = isStream
        ? (data: Promise<unknown>) => keepLateRead(open, { offset, data: data as Promise<Uint8Array> })
        : undefined;
      const subject = { request: "Tread", node, open, bytes: room.byteLength, keep, onLate };
      return calls.run<number | Uint8Array>(subject, by, (call) => {
        if (open.lateRead) {
          const readAnew = (fresh: Uint8Array) => tree.read!(node, open.handle, offset, fresh, call);
          return readAfterLate(open, { offset, count: subject.bytes }, call.signal, readAnew);
        }
        const read = tree.read?.(node, open.handle, offset, own ?? room, call) ??
          lacks("EOPNOTSUPP", "read files");
        return own && typeof read === "number" ? own.subarray(0, read) : read;
      }) as number | Promise<Uint8Array>;
    },
    write(node, open, offset, data, by) {
      const keep = () => data = data.slice();
      return calls.run({ request: "Twrite", node, open, bytes: data.byteLength, keep }, by, (call) => {
        if (offset + data.byteLength > Number.MAX_SAFE_INTEGER) {
          throw new NineError(
            "EFBIG",
            `A write of ${data.byteLength} bytes at offset ${offset} ends beyond 2^53`,
          );
        }
        return tree.write ? tree.write(node, open.handle, offset, data, call) : lacks("EROFS", "write files");
      });
    },
    list: (node, open, cookie, max, withAttr, by) =>
      calls.run({ request: "Treaddir", node, open }, by, (call) =>
        then(
          tree.list?.(node, open.handle, cookie, max, withAttr, call) ??
            lacks("EOPNOTSUPP", "list directories"),
          (page: Entry[]) => page.length < LONG_PAGE ? page : turns.next().then(() => page),
        )),
    fsync: (node, open, dataOnly, by) =>
      calls.run(
        { request: "Tfsync", node, open },
        by,
        (call) => tree.fsync?.(node, open?.handle, dataOnly, call),
      ),
    locks: (_node, open) => files.locks(open),

    remove: (node, by) =>
      calls.run(
        { request: "Tremove", node },
        by,
        (call) => tree.remove ? tree.remove(node, call) : lacks("EROFS", "remove files"),
      ),
    rename: (node, dir, name, noReplace, by) =>
      calls.run({ request: "Trename", node }, by, (call) => {
        checkNewName(name);
        return tree.rename ? tree.rename(node, dir, name, noReplace, call) : lacks("EROFS", "rename files");
      }),
    link: (node, dir, name, by) =>
      calls.run({ request: "Tlink", node: dir, name }, by, (call) => {
        checkNewName(name);
        return tree.link ? tree.link(node, dir, name, call) : lacks("EOPNOTSUPP", "make hard links");
      }),
    readlink: (node, by) =>
      calls.run(
        { request: "Treadlink", node },
        by,
        (call) => tree.readlink?.(node, call) ?? lacks("EINVAL", "read symbolic links"),
      ),
    statfs: (node, by) =>
      calls.run({ request: "Tstatfs", node }, by, (call) => tree.statfs?.(node, call) ?? plainStatfs()),

    getxattr: (node, name, by) =>
      calls.run(
        { request: "Txattrwalk", node },
        by,
        (call) => tree.getxattr?.(node, name, call) ?? lacks("EOPNOTSUPP", "keep extended attributes"),
      ),
    listxattr: (node, by) =>
      calls.run({ request: "Txattrwalk", node }, by, (call) => tree.listxattr?.(node, call) ?? []),
    setxattr: (node, name, value, flags, by) =>
      calls.run(
        { request: "Txattrcreate", node, keep: () => value &&= value.slice() },
        by,
        (call) =>
          tree.setxattr
            ? tree.setxattr(node, name, value, flags, call)
            : lacks("EOPNOTSUPP", "keep extended attributes"),
      ),
  };

  return {
    server,
    async [Symbol.asyncDispose]() {
      await files.closeAll(await calls.end());
      for (const node of held.keys()) tree.drop?.(node);
      held.clear();
    },
  };
}

function lacks(code: ErrnoName, what: string): never {
  throw new NineError(code, `The file server cannot ${what}`);
}

import {
  type Attr,
  type Entry,
  type FileServer,
  type MaybePromise,
  NineError,
  pathOfText,
  plainAttr,
  plainStatfs,
  Qt,
  SplicedListing,
  then,
  type U64,
} from "../../9p/mod.ts";
import { filteredPage } from "../../lib/pages/filtered_page.ts";
import type { CtlOptions } from "./ctl.ts";
import { type CtlFile, type CtlHandle, ctlMode, ctlXattr, openCtl, readCtl, writeCtl } from "./ctl_file.ts";

type Server = FileServer<object, unknown>;

/** A control file in a directory of another server. */
class Beside {
  constructor(readonly dir: object, readonly name: string, readonly file: CtlFile) {}
}

/** An open directory. */
class Listing {
  spliced: SplicedListing | undefined;
  constructor(readonly inner: unknown) {}
}

/**
 * A file server with control files beside its own: `filesIn` says which a directory has, by name. They hide files of the
 * server with the same names, and stay as they are.
 */
export function besides(
  inner: Server,
  filesIn: (dir: object) => Readonly<Record<string, CtlFile>>,
  options: CtlOptions,
): Server {
  const nodes = new WeakMap<object, Map<string, Beside>>();
  const startedSec = Math.floor(Date.now() / 1000);

  function besideIn(dir: object): Beside[] {
    const known = nodes.getOrInsertComputed(dir, () => new Map());
    return Object.entries(filesIn(dir)).map(([name, file]) =>
      known.getOrInsertComputed(name, () => new Beside(dir, name, file))
    );
  }

  const qid = ({ dir, name }: Beside) => ({
    type: Qt.FILE,
    version: 0,
    path: pathOfText(`${inner.qid(dir).path}\0${name}`),
  });
  const attr = (node: Beside): Attr =>
    plainAttr(qid(node), ctlMode(node.file), options.uid, options.gid, startedSec);
  /** An operation that the server lacks must fail. */
  const refused = (): never => {
    throw new NineError("EROFS", "The file server cannot change files");
  };
  const fixed = (node: Beside): never => {
    throw new NineError("EPERM", `${node.name} is a control file and cannot be changed`);
  };

  const passed = (handle: unknown): unknown => handle instanceof Listing ? handle.inner : handle;
  return {
    ...inner,
    qid: (node) => node instanceof Beside ? qid(node) : inner.qid(node),
    name: (node) => node instanceof Beside ? node.name : inner.name(node),
    parent: (node) => node instanceof Beside ? node.dir : inner.parent(node),
    walk(dir, name, call): MaybePromise<object> {
      return besideIn(dir).find((node) => node.name === name) ?? inner.walk(dir, name, call);
    },
    hold: (node) => inner.hold?.(node instanceof Beside ? node.dir : node),
    drop: (node) => inner.drop?.(node instanceof Beside ? node.dir : node),
    getattr: (node, handle, call) =>
      node instanceof Beside ? attr(node) : inner.getattr(node, passed(handle), call),
    setattr(node, change, handle, call) {
      if (!(node instanceof Beside)) return (inner.setattr ?? refused)(node, change, passed(handle), call);
      if (change.mode !== undefined || change.uid !== undefined || change.gid !== undefined) fixed(node);
    },
    open: (node, flags, call) =>
      node instanceof Beside ? openCtl(node.file, node.name, flags, call) : then(
        inner.open?.(node, flags, call),
        (handle) => (inner.qid(node).type & Qt.DIR) === 0 ? handle : new Listing(handle),
      ),
    close(node, handle, call) {
      if (node instanceof Beside) return (handle as CtlHandle).stream?.close();
      return inner.close?.(node, passed(handle), call);
    },
    read: (node, handle, offset, into, call) =>
      node instanceof Beside
        ? readCtl(handle as CtlHandle, offset, into, call)
        : inner.read!(node, handle, offset, into, call),
    lend: (node, handle, offset, length, call) =>
      node instanceof Beside ? undefined : inner.lend?.(node, handle, offset, length, call),
    write: (node, handle, offset, data, call) =>
      node instanceof Beside
        ? writeCtl(node.file, node.name, handle as CtlHandle, data, call)
        : (inner.write ?? refused)(node, handle, offset, data, call),
    /** Lists the control files, then the server's files that they do not hide. */
    list(dir, opened, cookie, max, withAttr, call) {
      const handle = opened as Listing;
      if (cookie === 0 || !handle.spliced) {
        const own = besideIn(dir);
        const names = new Set(own.map(({ name }) => name));
        const first = own.map((node) => ({
          name: node.name,
          qid: qid(node),
          cookie: 0,
          mode: ctlMode(node.file),
          attr: attr(node),
        }));
        const rest = (after: U64, max: number): MaybePromise<Entry[]> =>
          filteredPage(
            after,
            (from: U64) => inner.list!(dir, handle.inner, from, max, withAttr, call),
            ({ name }) => !names.has(name),
          );
        handle.spliced = new SplicedListing(first, rest);
      }
      return handle.spliced.list(cookie, max);
    },
    locks: (node, handle, isLocked) =>
      node instanceof Beside ? undefined : inner.locks?.(node, passed(handle), isLocked),
    fsync: (node, handle, dataOnly, call) =>
      node instanceof Beside ? undefined : inner.fsync?.(node, passed(handle), dataOnly, call),
    remove(node, call) {
      if (!(node instanceof Beside)) return (inner.remove ?? refused)(node, call);
      if (!node.file.goesAlong) fixed(node);
    },
    rename: (node, dir, name, noReplace, call) =>
      node instanceof Beside ? fixed(node) : (inner.rename ?? refused)(node, dir, name, noReplace, call),
    link: (node, dir, name, call) =>
      node instanceof Beside ? fixed(node) : (inner.link ?? refused)(node, dir, name, call),
    readlink(node, call) {
      if (node instanceof Beside || !inner.readlink) throw new NineError("EINVAL", "Not a symbolic link");
      return inner.readlink(node, call);
    },
    statfs: (node, call) => inner.statfs?.(node instanceof Beside ? node.dir : node, call) ?? plainStatfs(),
    getxattr(node, name, call) {
      const value = node instanceof Beside ? ctlXattr(node.file, name) : inner.getxattr?.(node, name, call);
      if (!value) throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      return value;
    },
    listxattr: (node, call) => node instanceof Beside ? [] : inner.listxattr?.(node, call) ?? [],
    setxattr: (node, name, value, flags, call) =>
      node instanceof Beside ? fixed(node) : (inner.setxattr ?? refused)(node, name, value, flags, call),
  };
}

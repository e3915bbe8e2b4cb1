import {
  type Entry,
  type FileServer,
  type MaybePromise,
  NineError,
  type RequestContext,
  then,
  type U64,
} from "../../9p/mod.ts";
import type { BorrowGate } from "../borrow_gate.ts";
import { afterwards, type Events } from "../events.ts";
import type { Guard } from "../guard.ts";
import { storeDraft } from "./held_drafts.ts";
import type { Backing, Node } from "../node.ts";
import type { MountTree } from "../tree.ts";
import type { UnionWrites } from "./union_writes.ts";
import type { ChangeReports } from "../change_reports.ts";
import { type Handle, innerHandle } from "../handle.ts";

/**
 * Reads and writes the contents of files, directories and symbolic links. Modes were checked when the file
 * was opened, so only policies, borrows and WebDAV locks are checked here.
 */
export function contentOperations(
  tree: MountTree,
  guard: Guard,
  gate: BorrowGate,
  events: Events,
  reports: ChangeReports,
  unions: UnionWrites,
): Pick<FileServer<Node, Handle>, "read" | "lend" | "write" | "list" | "readlink" | "locks" | "fsync"> {
  /** Passes a checked write to the mounted server, and tells watchers and caches about it. */
  function write(
    node: Node,
    file: Backing,
    handle: Handle,
    offset: number,
    data: Uint8Array,
    call: RequestContext,
  ): MaybePromise<number> {
    gate.locks?.checkContents(file, handle, call);
    const written = file.mount.server.write!(file.inner, innerHandle(handle), offset, data, call);
    if (written instanceof Promise) gate.begun({ kind: "write", file }, written);
    if (events.isWatched) reports.wrote(node, handle, call);
    return events.isCached ? afterwards(written, () => reports.invalidate(node, undefined, call)) : written;
  }

  /** Writes when no borrow is in the way. */
  function writeUnborrowed(
    node: Node,
    file: Backing,
    handle: Handle,
    offset: number,
    data: Uint8Array,
    call: RequestContext,
  ): MaybePromise<number> {
    const wait = gate.borrows?.wait({ kind: "write", file, handle }, call);
    if (!wait) return write(node, file, handle, offset, data, call);
    const copy = data.slice();
    return wait(() => write(node, file, handle, offset, copy, call));
  }

  /** Lists a directory, and maps the server's qids to ones that are unique in the whole tree. */
  function list(
    dir: Backing,
    handle: Handle,
    cookie: U64,
    max: number,
    withAttr: boolean,
    call: RequestContext,
  ): MaybePromise<Entry[]> {
    const { mount, inner } = dir;
    if (handle.union) return handle.union.list(cookie, max, withAttr, call);
    if (!mount.server.list) throw new NineError("EOPNOTSUPP", "The file server cannot list directories");
    return then(
      mount.server.list(inner, innerHandle(handle), cookie, max, withAttr, call),
      (entries) =>
        entries.map(({ name, qid: serverQid, cookie, mode, attr }) => {
          const qid = mount.source.qid(serverQid);
          return { name, qid, cookie, mode, attr: attr && { ...attr, qid } };
        }),
    );
  }

  return {
    // Rules are checked on every read, so that a new `deny` also applies to files that are already open.
    read: (node, handle, offset, into, call) => {
      guard.checkRules(node, "read", call);
      const file = tree.file(node, handle);
      const { mount, inner } = file;
      if (!mount.server.read) throw new NineError("EOPNOTSUPP", "The file server cannot read files");
      const wait = gate.borrows?.wait({ kind: "read", file, handle }, call);
      if (!wait) return mount.server.read(inner, innerHandle(handle), offset, into, call);
      // A borrow delays the read. `into` is valid only until this function returns, so use another buffer.
      const { length } = into;
      return wait(() => {
        const buffer = new Uint8Array(length);
        const read = mount.server.read!(inner, innerHandle(handle), offset, buffer, call);
        return typeof read === "number" ? buffer.subarray(0, read) : read;
      });
    },

    lend: (node, handle, offset, length, call) => {
      guard.checkRules(node, "read", call);
      const file = tree.file(node, handle);
      if (gate.borrows?.wait({ kind: "read", file, handle }, call)) return undefined;
      return file.mount.server.lend?.(file.inner, innerHandle(handle), offset, length, call);
    },

    write: (node, handle, offset, data, call) => {
      guard.checkRules(node, "write", call);
      const file = tree.file(node, handle);
      if (!file.mount.server.write) throw new NineError("EROFS", "The file server cannot write files");
      const checking = unions.checkOpen(file, handle, call);
      if (!checking) return writeUnborrowed(node, file, handle, offset, data, call);
      const copy = data.slice();
      return checking.then(() => writeUnborrowed(node, file, handle, offset, copy, call));
    },

    list: (dir, handle, cookie, max, withAttr, call) => {
      if (!handle.union) guard.checkRules(dir, "read", call);
      const act = () => list(dir as Backing, handle, cookie, max, withAttr, call);
      const places = gate.borrows && handle.parts.map(({ backing }) => backing);
      return gate.borrows?.wait({ kind: "read", places, handle }, call)?.(act) ?? act();
    },

    readlink: (node, call) => {
      guard.checkRules(node, "read", call);
      const { mount, inner } = tree.file(node, undefined);
      if (!mount.server.readlink) throw new NineError("EINVAL", "Not a symbolic link");
      return mount.server.readlink(inner, call);
    },

    locks: (node, handle, isLocked) => {
      const backing = tree.backing(node, handle);
      return backing?.mount.server.locks?.(backing.inner, innerHandle(handle), isLocked);
    },

    fsync: (node, handle, dataOnly, call) => {
      const backing = tree.backing(node, handle);
      const sync = () => backing?.mount.server.fsync?.(backing.inner, innerHandle(handle), dataOnly, call);
      return backing && handle?.writes ? storeDraft(gate, backing, handle, call, sync) : sync();
    },
  };
}

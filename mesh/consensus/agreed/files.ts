import { Buffer } from "node:buffer";
import {
  canWrite,
  type Change,
  DURABLE_XATTR,
  type FileLocks,
  type FileServer,
  NineError,
  O,
  plainAttr,
  type Principal,
  type Qid,
  Qt,
  type RequestContext,
  S,
  then,
} from "../../../9p/mod.ts";
import { provisionalVersion, sizeOf } from "../ledger/mod.ts";
import { adoptRulesFor } from "./adopt_rules.ts";
import type { Draft } from "./draft.ts";
import type { Folder } from "./folder.ts";
import { nameOf, pathIn, type Place } from "./places.ts";
import { Rpc } from "./rpc.ts";

const STATE_XATTR = "user.lux9.state";
const RPC = ".rpc";

/** The engine's locks would hold on this node alone. A WebDAV lock goes on without them after EOPNOTSUPP. */
const NO_LOCKS: FileLocks = {
  lock: ({ type }) => type === "unlock" ? Promise.resolve(true) : refuseLock(),
  getlock: refuseLock,
};

function refuseLock(): Promise<never> {
  return Promise.reject(
    new NineError("EOPNOTSUPP", "A lock on a file of /agreed would not hold on other nodes: use lux9 lock"),
  );
}

interface Handle {
  readonly flags: number;
  readonly draft?: Draft;
  readonly rpc?: Rpc;
  /** A reader keeps one text until it reads from the start again. */
  bytes?: Uint8Array;
}

/** `/agreed` as a file server. All files belong to the node's owner. */
export function agreedFiles(
  folder: Folder,
  { uid, gid }: { uid: Principal; gid: Principal },
  onDeed: Rpc["onDeed"],
): FileServer<Place, Handle> {
  const { places } = folder;
  const rpc = places.detached(RPC, false);
  const childOf = (dir: Place, name: string) =>
    pathIn(dir, name) === RPC ? rpc : folder.childrenOf(dir).get(name);

  function qid(place: Place): Qid {
    const file = folder.fileAt(place);
    const draft = folder.changedDraft(place);
    let version = file ? folder.isFinal(place) ? file.version : provisionalVersion(file) : 0;
    if (draft) version = provisionalVersion({ stamp: `${draft.serial} ${draft.time} ${draft.bytes.length}` });
    return { type: place.isDirectory ? Qt.DIR : Qt.FILE, version, path: place.id };
  }

  function walk(dir: Place, name: string): Place {
    const place = childOf(dir, name);
    if (!place) throw new NineError("ENOENT", `There is no ${JSON.stringify(name)}`);
    return place;
  }

  function checkFree(dir: Place, name: string): void {
    if (childOf(dir, name)) throw new NineError("EEXIST", `${JSON.stringify(name)} exists`);
  }

  async function fsync(place: Place, handle: Handle | undefined, { signal }: RequestContext): Promise<void> {
    await folder.agreement.room(signal);
    await folder.saveDraft(place, handle?.draft);
    await folder.sync(place, signal);
  }

  async function setattr(
    place: Place,
    change: Change,
    handle: Handle | undefined,
    call: RequestContext,
  ): Promise<void> {
    const { mode, mtime, size } = change;
    const isFixed = place === rpc || place === places.root;
    if (
      (change.uid ?? uid) !== uid || (change.gid ?? gid) !== gid || change.flags ||
      isFixed && mode !== undefined
    ) {
      throw new NineError(
        "EPERM",
        "Files of /agreed belong to the node's owner and have no flags; its own mode is fixed",
      );
    }
    if (isFixed) return;
    await folder.agreement.room(call.signal);
    if (size !== undefined) await truncate(place, handle?.draft ?? place.draft, size);
    const time = mtime === "now"
      ? Date.now()
      : mtime && Math.max(0, mtime.sec * 1000 + Math.floor(mtime.nsec / 1e6));
    const draft = folder.changedDraft(place);
    if (draft) {
      draft.mode = mode ?? draft.mode;
      draft.time = time ?? draft.time;
    }
    if (draft ? mode === undefined || !folder.fileAt(place) : mode === undefined && time === undefined) {
      return;
    }
    folder.existing(place);
    folder.submit(place, { kind: "setattr", path: place.path, mode, time });
    await folder.shown(place);
  }

  async function truncate(place: Place, open: Draft | undefined, size: number): Promise<void> {
    if (open) return open.resize(size);
    folder.existing(place);
    const draft = folder.openDraft(place, false);
    try {
      draft.resize(size);
    } finally {
      await folder.closeDraft(place, draft);
    }
  }

  function forget(place: Place): void {
    place.isRemoved = true;
    places.drop(place);
  }

  return {
    attach: () => places.root,
    name: nameOf,
    parent: (place) => place.parent ?? places.root,
    qid,
    walk,
    setattr,
    fsync: (place, handle, _, call) => fsync(place, handle, call),
    locks: () => folder.isAlone ? undefined : NO_LOCKS,

    getattr(place, handle) {
      if (place === rpc) return plainAttr(qid(place), S.IFREG | 0o600, uid, gid);
      if (place === places.root) return plainAttr(qid(place), S.IFDIR | 0o755, uid, gid);
      const file = folder.fileAt(place);
      const draft = folder.changedDraft(place);
      const mode = (place.isDirectory ? S.IFDIR : S.IFREG) | (file?.mode ?? draft?.mode ?? 0) & 0o755;
      const time = draft?.time ?? file?.time ?? 0;
      const attr = plainAttr(qid(place), mode, uid, gid, Math.floor(time / 1000) || undefined);
      attr.mtimeNsec = attr.ctimeNsec = time % 1000 * 1e6;
      attr.size = draft?.bytes.length ?? (file ? sizeOf(file) : handle?.bytes?.length ?? 0);
      attr.blocks = Math.ceil(attr.size / 512);
      attr.nlink = file || draft ? 1 : 0;
      return attr;
    },

    open(place, flags, call) {
      if (place === rpc) {
        // Requests name paths that the guard does not see.
        if (call.user.standing !== "owner") {
          throw new NineError("EACCES", `Only the node's owner may use ${RPC}`);
        }
        return { flags, rpc: new Rpc(folder.agreement, onDeed) };
      }
      if (place.isDirectory) return { flags };
      if (!canWrite(flags)) return { flags, bytes: folder.bytesOf(place) };
      if (!place.draft) folder.existing(place);
      return then(folder.agreement.room(call.signal), () => {
        folder.checkWritable(place.path);
        return { flags, draft: folder.openDraft(place, (flags & O.TRUNC) !== 0) };
      });
    },

    async create(dir, name, what, flags, { signal }) {
      const path = pathIn(dir, name);
      const mode = what.mode & 0o7777;
      if (what.flags) throw new NineError("EOPNOTSUPP", "Files of /agreed have no flags");
      await folder.agreement.room(signal);
      folder.checkWritable(path);
      if (what.mayExist || path === RPC || childOf(dir, name)?.draft) {
        checkFree(dir, name);
        const node = places.add(path, false);
        return { node, handle: { flags, draft: folder.openDraft(node, true, mode) } };
      }
      await folder.agreement.decide(
        { kind: "write", path, data: "", mode, time: Date.now(), ifVersion: 0 },
        signal,
      );
      const node = walk(dir, name);
      return { node, handle: { flags, draft: folder.openDraft(node, false) } };
    },

    async make(dir, name, { mode }, { signal }) {
      if ((mode & S.IFMT) !== S.IFDIR) {
        throw new NineError("EPERM", "/agreed holds only files and directories");
      }
      await folder.change(dir, signal, () => {
        checkFree(dir, name);
        folder.submit(dir, { kind: "mkdir", path: pathIn(dir, name), mode: mode & 0o7777, time: Date.now() });
      });
      return walk(dir, name);
    },

    close: (place, { draft }) => draft && folder.closeDraft(place, draft),

    read(place, handle, offset, into, call) {
      if (handle.rpc) return handle.rpc.read(into.length, call);
      if (offset === 0 && folder.fileAt(place)) handle.bytes = folder.bytesOf(place);
      const part = (handle.draft?.bytes ?? handle.bytes!).subarray(offset, offset + into.length);
      into.set(part);
      return part.length;
    },

    write(place, handle, offset, data, call) {
      if (handle.rpc) return handle.rpc.write(data);
      const draft = handle.draft!;
      const count = data.length;
      const appends = (handle.flags & O.APPEND) !== 0;
      if (appends && draft.state === "clean" && !place.isRemoved) draft.load(folder.fileAt(place));
      // This write is newer than every draft that was saved before.
      draft.serial = Math.max(draft.serial, place.submitted);
      draft.write(appends ? draft.bytes.length : offset, data);
      return handle.flags & O.DSYNC ? fsync(place, handle, call).then(() => count) : count;
    },

    list(dir, _, cookie, max) {
      const rest = [...folder.childrenOf(dir)].filter(([, { id }]) => id > cookie).sort(([, a], [, b]) =>
        a.id - b.id
      );
      return rest.slice(0, max).map(([name, place]) => (
        { name, qid: qid(place), cookie: place.id, mode: place.isDirectory ? S.IFDIR : S.IFREG }
      ));
    },

    remove(place, { signal }) {
      const { parent } = place;
      if (!parent) throw new NineError("EBUSY", "It is a part of /agreed");
      return folder.change(parent, signal, () => {
        if (place.isDirectory && folder.childrenOf(place).size > 0) {
          throw new NineError("ENOTEMPTY", "It is not empty");
        }
        const file = place.draft ? folder.fileAt(place) : folder.existing(place);
        if (file) folder.submit(parent, { kind: "remove", path: place.path, base: file.stamp });
        forget(place);
      });
    },

    async rename(place, dir, name, noReplace, { signal }) {
      await folder.saveDraft(place);
      const { data } = folder.fileAt(place) ?? {};
      if (data !== undefined) await adoptRulesFor(folder.agreement, pathIn(dir, name), data, signal);
      await folder.change(dir, signal, () => {
        const old = childOf(dir, name);
        const target = pathIn(dir, name);
        if (old === place) return;
        if (noReplace) checkFree(dir, name);
        const base = folder.existing(place).stamp;
        const targetBase = (old && folder.fileAt(old)?.stamp) ?? null;
        folder.submit(dir, { kind: "rename", path: place.path, base, target, targetBase });
        if (old) forget(old);
        places.move(place, target);
      });
    },

    // The state is in no list, so that cp -a and tar do not carry it along.
    listxattr: () => [],
    getxattr(place, name) {
      // A mount then syncs at close, so an editor learns that a policy is refused.
      if (name === DURABLE_XATTR && place.path === "policies") return new Uint8Array();
      if (name !== STATE_XATTR) throw new NineError("ENODATA", `There is no attribute ${name}`);
      const { height } = folder.fileAt(place) ?? folder.agreement.replica.final;
      return Buffer.from(folder.isFinal(place) ? `final ${height}` : "provisional");
    },
  };
}

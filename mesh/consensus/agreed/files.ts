import { Buffer } from "node:buffer";
import {
  canWrite,
  type Change,
  DURABLE_XATTR,
  Errno,
  errnoOf,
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
import { isPolicy, provisionalVersion, sizeOf } from "../ledger/mod.ts";
import type { Draft } from "./draft.ts";
import type { Folder } from "./folder.ts";
import { type Dentry, nameOf, pathIn } from "./dentries.ts";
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
  handover: Rpc["handover"],
): FileServer<Dentry, Handle> {
  const { places } = folder;
  const rpc = places.detached(RPC, false);
  const childOf = (dir: Dentry, name: string) =>
    pathIn(dir, name) === RPC ? rpc : folder.childrenOf(dir).get(name);

  function qid(dentry: Dentry): Qid {
    const file = folder.fileAt(dentry);
    const draft = folder.changedDraft(dentry);
    let version = file ? folder.isFinal(dentry) ? file.version : provisionalVersion(file) : 0;
    if (draft) version = provisionalVersion({ stamp: `${draft.serial} ${draft.time} ${draft.bytes.length}` });
    return { type: dentry.isDirectory ? Qt.DIR : Qt.FILE, version, path: dentry.id };
  }

  function walk(dir: Dentry, name: string): Dentry {
    const dentry = childOf(dir, name);
    if (!dentry) throw new NineError("ENOENT", `There is no ${JSON.stringify(name)}`);
    return dentry;
  }

  function checkFree(dir: Dentry, name: string): void {
    if (childOf(dir, name)) throw new NineError("EEXIST", `${JSON.stringify(name)} exists`);
  }

  async function fsync(
    dentry: Dentry,
    handle: Handle | undefined,
    { signal, user }: RequestContext,
  ): Promise<void> {
    await folder.agreement.room(signal);
    await folder.save(dentry, user.name, handle?.draft);
    await folder.sync(dentry, signal);
  }

  async function setattr(
    dentry: Dentry,
    change: Change,
    handle: Handle | undefined,
    call: RequestContext,
  ): Promise<void> {
    const { mode, mtime, size } = change;
    const isFixed = dentry === rpc || dentry === places.root;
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
    if (size !== undefined) await truncate(dentry, handle?.draft ?? dentry.draft, size, call);
    const time = mtime === "now"
      ? Date.now()
      : mtime && Math.max(0, mtime.sec * 1000 + Math.floor(mtime.nsec / 1e6));
    const draft = folder.changedDraft(dentry);
    if (draft) {
      draft.mode = mode ?? draft.mode;
      draft.time = time ?? draft.time;
    }
    if (draft ? mode === undefined || !folder.fileAt(dentry) : mode === undefined && time === undefined) {
      return;
    }
    folder.existing(dentry);
    folder.submit(dentry, { kind: "setattr", path: dentry.path, mode, time });
    await folder.shown(dentry);
  }

  async function truncate(
    dentry: Dentry,
    open: Draft | undefined,
    size: number,
    { user }: RequestContext,
  ): Promise<void> {
    if (open) return open.resize(size);
    folder.existing(dentry);
    const draft = folder.openDraft(dentry, false);
    try {
      draft.resize(size);
    } finally {
      await folder.closeDraft(dentry, draft, user.name);
    }
  }

  /** For a directory, a link or a special file. */
  async function refuseAtPolicyName(dir: Dentry, name: string, user: Principal): Promise<void> {
    const path = pathIn(dir, name);
    if (!isPolicy(path)) return;
    folder.checkWritable(path);
    checkFree(dir, name);
    const refusal = new NineError(
      "EPERM",
      `A policy is a regular file with one name, and ${name} would not be`,
    );
    throw await folder.refuse(path, user, new Uint8Array(), refusal);
  }

  function forget(dentry: Dentry): void {
    dentry.isRemoved = true;
    places.drop(dentry);
  }

  return {
    attach: () => places.root,
    name: nameOf,
    parent: (dentry) => dentry.parent ?? places.root,
    qid,
    walk,
    setattr,
    fsync: (dentry, handle, _, call) => fsync(dentry, handle, call),
    locks: () => folder.isAlone ? undefined : NO_LOCKS,

    getattr(dentry, handle) {
      if (dentry === rpc) return plainAttr(qid(dentry), S.IFREG | 0o600, uid, gid);
      if (dentry === places.root) return plainAttr(qid(dentry), S.IFDIR | 0o755, uid, gid);
      const file = folder.fileAt(dentry);
      const draft = folder.changedDraft(dentry);
      const mode = (dentry.isDirectory ? S.IFDIR : S.IFREG) | (file?.mode ?? draft?.mode ?? 0) & 0o755;
      const time = draft?.time ?? file?.time ?? 0;
      const attr = plainAttr(qid(dentry), mode, uid, gid, Math.floor(time / 1000) || undefined);
      attr.mtimeNsec = attr.ctimeNsec = time % 1000 * 1e6;
      attr.size = draft?.bytes.length ?? (file ? sizeOf(file) : handle?.bytes?.length ?? 0);
      attr.blocks = Math.ceil(attr.size / 512);
      attr.nlink = file || draft ? 1 : 0;
      return attr;
    },

    open(dentry, flags, call) {
      if (dentry === rpc) {
        // Requests name paths that the guard does not see.
        if (call.user.standing !== "owner") {
          throw new NineError("EACCES", `Only the node's owner may use ${RPC}`);
        }
        return {
          flags,
          rpc: new Rpc(folder.agreement, onDeed, (...write) => folder.admit(...write), handover),
        };
      }
      if (dentry.isDirectory) return { flags };
      if (!canWrite(flags)) return { flags, bytes: folder.bytesOf(dentry) };
      if (!dentry.draft) folder.existing(dentry);
      return then(folder.agreement.room(call.signal), () => {
        folder.checkWritable(dentry.path);
        return { flags, draft: folder.openDraft(dentry, (flags & O.TRUNC) !== 0) };
      });
    },

    async create(dir, name, what, flags, { signal, user }) {
      const path = pathIn(dir, name);
      const mode = what.mode & 0o7777;
      if (what.flags) throw new NineError("EOPNOTSUPP", "Files of /agreed have no flags");
      await folder.agreement.room(signal);
      folder.checkWritable(path);
      // A removed policy comes back before its replacement is written, so that no failure or crash can leave the mesh without it.
      const isBack = isPolicy(path) && !childOf(dir, name) && folder.bringBack(path, user.name);
      const replacement = folder.removals.hold(path, user.name);
      try {
        const isLocal = !isBack && (what.mayExist || path === RPC || childOf(dir, name)?.draft !== undefined);
        if (isLocal) checkFree(dir, name);
        else if (isBack) await folder.shown(dir);
        else {
          const empty = { kind: "write", path, data: "", mode, time: Date.now(), ifVersion: 0 } as const;
          await folder.agreement.decide(empty, signal);
        }
        const node = isLocal ? places.add(path, false) : walk(dir, name);
        const draft = folder.openDraft(node, isLocal || isPolicy(path), mode);
        draft.isNew = true;
        draft.replacement?.[Symbol.dispose]();
        draft.replacement = replacement;
        return { node, handle: { flags, draft } };
      } catch (thrown) {
        // Without a quorum, the removal that `mv` has made would stand, and its replacement would not.
        // `mv` creates a private file. A script that fails to take its lock file again must not get the old one back.
        const isReplacement = (mode & 0o077) === 0;
        if (isReplacement && errnoOf(thrown) !== Errno.EEXIST) folder.bringBack(path, user.name);
        replacement?.[Symbol.dispose]();
        throw thrown;
      }
    },

    async link(_dentry, dir, name, { user }) {
      await refuseAtPolicyName(dir, name, user.name);
      throw new NineError("EOPNOTSUPP", "A file of /agreed has only one name");
    },

    async make(dir, name, { mode }, { signal, user }) {
      await refuseAtPolicyName(dir, name, user.name);
      if ((mode & S.IFMT) !== S.IFDIR) {
        throw new NineError("EPERM", "/agreed holds only files and directories");
      }
      await folder.change(dir, signal, () => {
        checkFree(dir, name);
        folder.submit(dir, { kind: "mkdir", path: pathIn(dir, name), mode: mode & 0o7777, time: Date.now() });
      });
      return walk(dir, name);
    },

    close: (dentry, { draft }, { user, dropped }) =>
      draft && folder.closeDraft(dentry, draft, user.name, dropped),

    read(dentry, handle, offset, into, call) {
      if (handle.rpc) return handle.rpc.read(into.length, call);
      if (offset === 0 && folder.fileAt(dentry)) handle.bytes = folder.bytesOf(dentry);
      const part = (handle.draft?.bytes ?? handle.bytes!).subarray(offset, offset + into.length);
      into.set(part);
      return part.length;
    },

    write(dentry, handle, offset, data, call) {
      if (handle.rpc) return handle.rpc.write(data);
      const draft = handle.draft!;
      const count = data.length;
      const appends = (handle.flags & O.APPEND) !== 0;
      if (appends && draft.state === "clean" && !dentry.isRemoved) draft.load(folder.fileAt(dentry));
      // This write is newer than every draft that was saved before.
      draft.serial = Math.max(draft.serial, dentry.submitted);
      draft.write(appends ? draft.bytes.length : offset, data);
      return handle.flags & O.DSYNC ? fsync(dentry, handle, call).then(() => count) : count;
    },

    list(dir, _, cookie, max) {
      const rest = [...folder.childrenOf(dir)].filter(([, { id }]) => id > cookie).sort(([, a], [, b]) =>
        a.id - b.id
      );
      return rest.slice(0, max).map(([name, dentry]) => (
        { name, qid: qid(dentry), cookie: dentry.id, mode: dentry.isDirectory ? S.IFDIR : S.IFREG }
      ));
    },

    async remove(dentry, { signal, user }) {
      const { parent, path } = dentry;
      if (!parent) throw new NineError("EBUSY", "It is a part of /agreed");
      await folder.change(parent, signal, () => {
        if (dentry.isDirectory && folder.childrenOf(dentry).size > 0) {
          throw new NineError("ENOTEMPTY", "It is not empty");
        }
        const file = dentry.draft ? folder.fileAt(dentry) : folder.existing(dentry);
        if (file) {
          folder.submit(parent, { kind: "remove", path: dentry.path, base: file.stamp });
          folder.noteRemoval(dentry.path, user.name, file);
        }
        forget(dentry);
      });
      await folder.endReport(path);
    },

    async rename(dentry, dir, name, noReplace, { signal, user }) {
      await folder.save(dentry, user.name);
      const { data } = folder.fileAt(dentry) ?? {};
      const target = pathIn(dir, name);
      const source = dentry.path;
      if (target === source) return;
      if (data === undefined) await refuseAtPolicyName(dir, name, user.name);
      else await folder.admit(target, user.name, data, signal);
      await folder.change(dir, signal, () => {
        const old = childOf(dir, name);
        if (old === dentry) return;
        if (noReplace) checkFree(dir, name);
        const file = folder.existing(dentry);
        const targetBase = (old && folder.fileAt(old)?.stamp) ?? null;
        folder.submit(dir, { kind: "rename", path: dentry.path, base: file.stamp, target, targetBase });
        // An editor moves the file to its backup, and then writes it anew.
        folder.noteRemoval(dentry.path, user.name, file);
        folder.removals.forget(target);
        if (old) forget(old);
        places.move(dentry, target);
      });
      await folder.endReport(source);
    },

    // The state is in no list, so that cp -a and tar do not carry it along.
    listxattr: () => [],
    getxattr(dentry, name) {
      // A mount then syncs at close, so an editor learns that a policy is refused.
      if (name === DURABLE_XATTR && dentry.path === "policies") return Buffer.from("opener");
      if (name !== STATE_XATTR) throw new NineError("ENODATA", `There is no attribute ${name}`);
      const { height } = folder.fileAt(dentry) ?? folder.agreement.replica.final;
      return Buffer.from(folder.isFinal(dentry) ? `final ${height}` : "provisional");
    },
  };
}

import {
  type Attr,
  bytesOfName,
  type Change,
  NineError,
  type Principals,
  S,
  type StatFs,
} from "../../../9p/mod.ts";
import type { FileSystem, Operations } from "../file_system.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import type { Inode } from "../inodes.ts";
import { abi, Fattr, Fuse, Opcode } from "../kernel/abi.ts";
import type { Reply, Request } from "../kernel/request.ts";
import { isStream } from "../kernel_cache.ts";
import { MountTop } from "../mount_top.ts";
import { attrForCaller } from "./made_up.ts";
import { dropSetid, modeWithoutSetid } from "./setid.ts";
import type { OpenFile } from "../open_file.ts";
import { checkNotReadElsewhere } from "../second_route.ts";
import { TREE_PATH_XATTR } from "../tree_path.ts";
import { ACCESS_XATTR } from "../../../9p/interface/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";

/** The kernel asks for it before a write. The mount is nosuid, so it would have no effect. */
const CAPABILITY_XATTR = "security.capability";
const NO_CAPABILITY = new NineError("ENODATA", "A mount shows no file capabilities");
const XATTR_REPLACE = 2;
/** The attributes that `ls -l` looks for. */
const PROBED = /^(security\.selinux|system\.posix_acl_(access|default))$/;
const NO_SUCH = new NineError("ENODATA", "The file has no such attribute");

/** Attributes, extended attributes, and statfs. */
export function attributeOperations(fs: FileSystem, isAway?: () => boolean): Operations {
  const { server } = fs;

  const top = isAway && new MountTop(isAway);

  /** Asks the server. For the top of the mount, `substitute` answers if the server does not. */
  function askOr(inode: Inode, ask: () => Promise<Reply>, substitute: () => Reply): Promise<Reply> {
    if (!top || inode !== fs.inodes.root) return ask();
    return top.ask(ask).then((reply) => reply ?? substitute());
  }

  /** Attributes that the kernel must not keep. */
  function uncached(inode: Inode, attr: Attr): Reply {
    return (out) => fs.putAttr(out.put(abi.attr_out, {}), attr, inode);
  }

  async function getattr(request: Request, inode: Inode, file: OpenFile | undefined): Promise<Reply> {
    const { epoch } = fs.cache;
    // First: a host folder is watched from that question on.
    const learning = inode.isDirectory ? fs.cache.learn(inode, request) : undefined;
    const attr = await fs.getattr(inode, file, request);
    if (learning) await learning;
    if (fs.isNode && isStream(attr) && request.header.opcode === Opcode.GETATTR) {
      inode.attr = attr;
      inode.lengthMin = 0;
      return uncached(inode, await attrForCaller(fs, inode, attr, request));
    }
    if (request.header.opcode === Opcode.GETATTR) await fs.lengths.admit(inode, attr.size);
    return attrReply(inode, attr, epoch);
  }

  function attrReply(inode: Inode, attr: Attr, epoch: number): Reply {
    if (attr.qid.version !== inode.attr.qid.version) inode.writes++;
    inode.attr = attr;
    fs.lengths.told(inode, attr.size);
    return (out) =>
      fs.putAttr(out.put(abi.attr_out, { attr_valid: fs.cache.lease(inode, epoch).attr }), attr, inode);
  }

  function getxattr(request: Request, inode: Inode, name: string): Promise<Uint8Array> {
    return fs.through(inode, undefined, (node) => server.getxattr(node, name, request));
  }

  async function setxattr(
    request: Request,
    inode: Inode,
    name: string,
    value: Uint8Array | null,
    flags: number,
  ) {
    if (name === CAPABILITY_XATTR && value) throw new NineError("EOPNOTSUPP", NO_CAPABILITY.message);
    if (value?.length === 0 && flags === XATTR_REPLACE) {
      // To 9P that would be a removal.
      await getxattr(request, inode, name);
      flags = 0;
    }
    await fs.through(inode, undefined, (node) => server.setxattr(node, name, value, flags, request));
    // An access list changes the mode.
    fs.device.invalidateAttributes(inode.id);
  }

  /** The top of a node's tree has no space of its own, and df(1) leaves out a mount without any. */
  async function statfsOfData(request: Request): Promise<StatFs> {
    const node = await server.walk(fs.inodes.root.node, "data", request);
    server.hold(node);
    try {
      return await server.statfs(node, request);
    } finally {
      server.drop(node);
    }
  }

  const fileOf = (inode: Inode, hasHandle: number, fh: number) =>
    hasHandle && !inode.isDirectory ? fs.files.get(fh) : undefined;

  return {
    GETATTR(request, inode) {
      const { getattr_flags, fh } = request.take(abi.getattr_in);
      if (inode.fixed) return uncached(inode, inode.fixed);
      if (fs.cache.isRecent(inode) && fs.lengths.isSafe(inode, inode.attr.size)) {
        return attrReply(inode, inode.attr, fs.cache.epoch);
      }
      const file = fileOf(inode, getattr_flags & Fuse.GETATTR_FH, fh);
      // A read or a seek asks with a handle, and needs only the length. stat(2) asks without one.
      const size = file?.created?.bytes?.length;
      if (size !== undefined && fs.lengths.isSafe(inode, size)) {
        fs.lengths.told(inode, size);
        return (out) => fs.putAttr(out.put(abi.attr_out, {}), { ...inode.attr, size }, inode);
      }
      const ask = () => getattr(request, inode, file);
      // A mount of a single file must not give an outdated length, at which reads would end.
      return inode.isDirectory ? askOr(inode, ask, () => uncached(inode, inode.attr)) : ask();
    },
    async SETATTR(request, inode) {
      const wanted = request.take(abi.setattr_in);
      const file = fileOf(inode, wanted.valid & Fattr.FH, wanted.fh);
      const change = changeOf(wanted, fs.owners.principals);
      if (change.size !== undefined && change.size < inode.attr.size) {
        await checkNotReadElsewhere(fs, inode, request);
      }
      // chown(path, -1, -1) arrives as a request that changes nothing.
      const isEmptyChown = wanted.valid === 0 && (inode.attr.mode & S.IFMT) === S.IFREG;
      if (wanted.valid & Fattr.KILL_SUIDGID || isEmptyChown) {
        if (change.size !== undefined) await dropSetid(fs, inode, file, request);
        else if (change.mode === undefined) {
          const mode = await modeWithoutSetid(fs, inode, file, request);
          if (mode !== undefined) change.mode = mode;
        }
      }
      await fs.lengths.settled(inode);
      using _cutting = change.size === undefined ? undefined : fs.lengths.cutting(inode);
      if (change.size !== undefined) {
        request.seen = undefined;
        if (!file) await fs.checkName(inode, request);
        inode.writes++;
        inode.cuts++;
      }
      const { epoch } = fs.cache;
      // Both in one round trip. A server may answer out of order, and is then asked again.
      const [, attr] = await Promise.all([
        fs.through(inode, file, (node, handle) => server.setattr(node, change, handle, request)),
        change.size === undefined ? fs.getattr(inode, file, request) : undefined,
      ]);
      if (change.size !== undefined) inode.lastCut = { pid: request.header.pid, size: change.size };
      return attr && shows(attr, change)
        ? attrReply(inode, attr, epoch)
        : await getattr(request, inode, file);
    },
    // The kernel asks only in a mount that leaves permissions to the node.
    async ACCESS(request, inode) {
      const { mask } = request.take(abi.access_in);
      if (mask === 0) return;
      // The node may have come back with this user as its owner. It still checks each open.
      const value = await ignoreErrno(["ENODATA", "EPERM"], getxattr(request, inode, ACCESS_XATTR));
      if (value && mask & ~Number(new TextDecoder().decode(value))) {
        throw new NineError("EACCES", "A policy or the permission bits deny this access");
      }
    },
    async STATFS(request, inode) {
      let statfs = await fs.through(inode, undefined, (node) => server.statfs(node, request));
      if (statfs.blocks === 0 && inode === fs.inodes.root && fs.showsWholeNode) {
        statfs = await statfsOfData(request).catch(() => statfs);
      }
      return (out) => out.put(abi.kstatfs, { ...statfs, frsize: statfs.bsize });
    },
    GETXATTR(request, inode) {
      const { size } = request.take(abi.getxattr_in);
      const name = request.name();
      if (name === CAPABILITY_XATTR) throw NO_CAPABILITY;
      const ask = async () => {
        if (PROBED.test(name) && (await fs.attributeNames.of(inode.node))?.includes(name) === false) {
          throw NO_SUCH;
        }
        const path = name === TREE_PATH_XATTR && fs.isNode ? fs.inodes.pathOf(inode) : undefined;
        if (path !== undefined) return sized(new TextEncoder().encode(fs.rootPath + path || "/"), size);
        return sized(await getxattr(request, inode, name), size);
      };
      return PROBED.test(name) ? askOr(inode, ask, notNow) : ask();
    },
    LISTXATTR(request, inode) {
      const { size } = request.take(abi.getxattr_in);
      return askOr(inode, async () => {
        const names = await fs.attributeNames.of(inode.node) ??
          await fs.through(inode, undefined, (node) => server.listxattr(node, request));
        const shown = names.filter((name) => name !== CAPABILITY_XATTR);
        return sized(concatenate(shown.flatMap((name) => [bytesOfName(name), Uint8Array.of(0)])), size);
      }, notNow);
    },
    SETXATTR(request, inode) {
      const { size, flags } = request.take(abi.setxattr_in);
      return setxattr(request, inode, request.name(), request.data(size), flags);
    },
    REMOVEXATTR: (request, inode) => setxattr(request, inode, request.name(), null, 0),
  };
}

/** `ls` passes over this errno in silence, and it does not claim that there are no attributes. */
function notNow(): never {
  throw new NineError("EOPNOTSUPP", "The server is away, so the extended attributes are unknown");
}

export function changeOf(wanted: ReturnType<typeof abi.setattr_in.read>, principals: Principals): Change {
  const { valid } = wanted;
  const change: Change = {};
  if (valid & Fattr.MODE) change.mode = wanted.mode & 0o7777;
  if (valid & Fattr.UID) change.uid = principals.user(wanted.uid);
  if (valid & Fattr.GID) change.gid = principals.group(wanted.gid);
  if (valid & Fattr.SIZE) change.size = wanted.size;
  if (valid & Fattr.ATIME) {
    change.atime = valid & Fattr.ATIME_NOW ? "now" : { sec: wanted.atime, nsec: wanted.atimensec };
  }
  if (valid & Fattr.MTIME) {
    change.mtime = valid & Fattr.MTIME_NOW ? "now" : { sec: wanted.mtime, nsec: wanted.mtimensec };
  }
  return change;
}

/** Whether the attributes are as the change wants them. A time of "now" cannot be compared. */
export function shows(attr: Attr, { mode, uid = attr.uid, gid = attr.gid, atime, mtime }: Change): boolean {
  const isAt = (time: Change["atime"], sec: number, nsec: number) =>
    time === undefined || (time !== "now" && time.sec === sec && time.nsec === nsec);
  return (mode === undefined || mode === (attr.mode & 0o7777)) && uid === attr.uid && gid === attr.gid &&
    isAt(atime, attr.atimeSec, attr.atimeNsec) && isAt(mtime, attr.mtimeSec, attr.mtimeNsec);
}

/** getxattr(2): a size of 0 asks for the length. */
function sized(value: Uint8Array, size: number): Reply {
  if (size === 0) return (out) => out.put(abi.getxattr_out, { size: value.length });
  if (value.length > size) throw new NineError("ERANGE", `${value.length} bytes do not fit into ${size}`);
  return (out) => out.data(value);
}

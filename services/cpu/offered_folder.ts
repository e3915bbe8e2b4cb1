import {
  canWrite,
  type Change,
  type Creation,
  Engine,
  type FileServer,
  NineError,
  O,
  Qt,
  S,
  Service,
  then,
  type Watch,
} from "../../9p/mod.ts";
import { Namespace } from "../../namespace/mod.ts";
import { isWithin } from "../../os/mod.ts";
import { type Handle, host, kernelLocks } from "../../servers/host/mod.ts";
import { log } from "../../servers/log/mod.ts";
import type { CpuHost, Served } from "./cpu_host.ts";

type Server = Required<FileServer<object>>;

const ROOT = "/files";

export interface Folder {
  readonly path: string;
  readonly write: boolean;
  /** As the command saw it. A node in a container may have another folder at that path. */
  readonly inode: number;
}

/**
 * A folder of this machine in a tree of its own, so that no export, token or recipe of the node's tree reaches it. That tree's
 * `/log/invalidations` lets the job's kernel cache the files.
 */
export async function offeredFolder({ node }: CpuHost, { path, write, inode }: Folder): Promise<Served> {
  const { users: { owner, principals }, owned, call } = node;
  const [real, home] = await Promise.all([Deno.realPath(path), Deno.realPath(node.home)]);
  if (isWithin(home, real) || isWithin(real, home)) {
    throw new NineError(
      "EACCES",
      `${path} overlaps the node's data directory ${node.home}, which has its keys`,
    );
  }
  if (/^\/(proc|sys|dev(?!\/shm\/))(\/|$)/.test(real)) {
    throw new NineError("EACCES", `${path} is a part of the kernel: offer a folder of ordinary files`);
  }
  if ((await Deno.stat(real)).ino !== inode) {
    throw new NineError("ESTALE", `The node has another folder at ${path}: does it run in a container?`);
  }
  await node.servers.ownMounts.check(real);
  const files = host(real, { principals, ownMounts: node.servers.ownMounts });
  const namespace = new Namespace(owned);
  const logs = log({
    ...owned,
    invalidations: (listener, session) => namespace.events.listenForCache(listener, session),
  });
  await namespace.mount(logs.server as FileServer<object>, "/log", call, { label: "log" });
  await namespace.mount(restricted(files as unknown as Server, write, owned), ROOT, call, {
    label: path,
    watch: files.watch as Watch,
  });
  const service = new Service(new Engine(namespace.server as FileServer, { principals }), { poll: false });
  return {
    root: ROOT,
    serve: (duplex) => service.serve(duplex, { address: "cpu", strict: false, identify: () => owner }),
    close: () => void service.stop().finally(() => files[Symbol.dispose]()),
  };
}

/** The other node decides what the job's kernel asks for, so this side refuses what could give it rights on this machine. */
function restricted(files: Server, write: boolean, owned: { uid: string; gid: string }): FileServer<object> {
  const changing = <A extends unknown[], R>(act: (...args: A) => R) => (...args: A): R => {
    if (!write) throw new NineError("EROFS", "The folder is offered for reading only");
    return act(...args);
  };
  const creation = (what: Creation): Creation => {
    const type = what.mode & S.IFMT;
    if (type === S.IFCHR || type === S.IFBLK) throw new NineError("EPERM", "A job cannot make devices");
    checkMode(what.mode, type === S.IFDIR);
    return { ...what, ...owned };
  };
  return {
    ...files,
    open: (node, flags, call) =>
      then(files.getattr(node, undefined, call), ({ mode }) => {
        const type = mode & S.IFMT;
        if (type !== S.IFREG && type !== S.IFDIR) {
          throw new NineError("EACCES", "Only regular files and directories are offered");
        }
        if (!canWrite(flags) && !(flags & O.TRUNC)) return files.open(node, flags, call);
        // A write by root would leave the bit set.
        if (mode & (S.ISUID | S.ISGID)) throw new NineError("EPERM", "A job cannot write a setuid program");
        return changing(files.open)(node, flags, call);
      }),
    create: changing((dir, name, what, flags, call) => files.create(dir, name, creation(what), flags, call)),
    make: changing((dir, name, what, call) => files.make(dir, name, creation(what), call)),
    // The job sees all files as its own, so a chown that its kernel lets pass changes nothing.
    setattr: changing((node, { uid: _uid, gid: _gid, ...change }: Change, handle, call) => {
      checkMode(change.mode ?? 0, (files.qid(node).type & Qt.DIR) !== 0);
      return files.setattr(node, change, handle, call);
    }),
    remove: changing(files.remove),
    rename: changing(files.rename),
    link: changing(files.link),
    // The user's own programs and other jobs work in the same folder.
    locks: (_node, handle) => kernelLocks(handle as Handle),
    getxattr(node, name, call) {
      if (name.startsWith("user.")) return files.getxattr(node, name, call);
      throw new NineError("ENODATA", "Only attributes in user.* are offered");
    },
    listxattr: (node, call) =>
      then(files.listxattr(node, call), (names) => names.filter((name) => name.startsWith("user."))),
    setxattr: changing((node, name, value, flags, call) => {
      if (name.startsWith("user.")) return files.setxattr(node, name, value, flags, call);
      throw new NineError("EOPNOTSUPP", "Only attributes in user.* are offered");
    }),
  };
}

function checkMode(mode: number, isDirectory: boolean): void {
  if (mode & (isDirectory ? S.ISUID : S.ISUID | S.ISGID)) {
    throw new NineError("EPERM", "A job cannot make programs setuid or setgid");
  }
}

import {
  bytesOfPath,
  type Creation,
  Errno,
  errnoOf,
  NineError,
  pathOfBytes,
  Qt,
  S,
} from "../../../9p/mod.ts";
import { RENAME_NOREPLACE } from "../../../os/libc/mod.ts";
import { noteMadeLink, readContainedLink } from "../contained_links.ts";
import { type FileSystem, type Operations, stale } from "../file_system.ts";
import type { Dentry, Inode } from "../inodes.ts";
import { abi } from "../kernel/abi.ts";
import type { Reply, Request } from "../kernel/request.ts";
import { LAG_SEC } from "../lag/recent_opens.ts";
import type { SessionOptions } from "../session.ts";
import { creationOf, handOver } from "./creation.ts";

const MISSING = new NineError("ENOENT", "The directory has no such name");

/** Finding, making, moving and removing names. */
export function nameOperations(
  fs: FileSystem,
  { mayLag = false, containsLinks }: Pick<SessionOptions, "mayLag" | "containsLinks"> = {},
): Operations {
  const { server, inodes } = fs;

  async function make(
    request: Request,
    dir: Inode,
    name: string,
    mode: number,
    more?: Partial<Creation>,
  ): Promise<Reply> {
    const { epoch } = fs.cache;
    const making = { pid: request.header.pid, epoch, startMs: performance.now() };
    fs.cache.changing(dir, name);
    const node = await server.make(dir.node, name, { ...creationOf(fs, request, mode), ...more }, request);
    await handOver(fs, request, node, mode);
    const inode = await fs.enter({ dir, name, node }, undefined, request);
    if (more?.target !== undefined) await noteMadeLink(fs, node, more.target, request);
    if (inode.isDirectory && epoch === fs.cache.epoch) fs.cache.names.made(inode, making);
    return fs.entry(inode, epoch);
  }

  function isKnownMissing(dir: Inode, name: string, { header }: Request): boolean {
    const { cache } = fs;
    if (!cache.names.lacks(dir, name) || !cache.isReportedAtOnce(dir)) return false;
    if (fs.moves.replacedPaths.pending) return false;
    if (cache.serial) return cache.isCurrent(dir);
    // If the node's socket was ready together with this request, it may have an invalidation that is not applied yet.
    return cache.names.isGuarded(dir, header.pid, cache.epoch) && fs.device.poller.readyCount === 1;
  }

  /** Walks to the name anew: a cached fid follows its file, which somebody else may have moved away. */
  async function change(request: Request, dir: Inode, name: string, action: (node: object) => Promise<void>) {
    dir.changing++;
    try {
      // Without attributes: to look at an output may compute it.
      await action(await server.walk(dir.node, name, { user: request.user, signal: request.signal }));
    } finally {
      dir.changing--;
    }
  }

  /** The kernel treats a directory that it has removed as dead, even if it reappears. */
  function removed(dir: Inode, name: string): void {
    const inode = inodes.unlink(dir, name);
    if (inode) inode.place = undefined;
  }

  async function unlink(request: Request, { dir, name, node }: Dentry): Promise<void> {
    dir.changing++;
    try {
      await server.unlink!(node, request);
      removed(dir, name);
    } finally {
      dir.changing--;
    }
  }

  /** Makes a change that takes a name away. After an invalidation, the name may be another client's new one. */
  async function takingAway(dir: Inode, name: string, change: () => Promise<void>): Promise<void> {
    const { epoch } = fs.cache;
    fs.cache.changing(dir);
    fs.cache.onOwnChange(dir, name);
    await change();
    if (epoch === fs.cache.epoch) fs.cache.names.delete(dir, name);
  }

  function remove(request: Request, dir: Inode, isDirectory: boolean): Promise<void> {
    const name = request.name();
    return takingAway(dir, name, () => removeName(request, dir, name, isDirectory));
  }

  function removeName(request: Request, dir: Inode, name: string, isDirectory: boolean): Promise<void> {
    const cached = dir.children?.get(name)?.dentries.find((one) => one.dir === dir && one.name === name);
    if (cached && request.seen && server.unlink) return unlink(request, cached);
    return change(request, dir, name, async (node) => {
      if (isDirectory !== ((server.qid(node).type & Qt.DIR) !== 0)) throw stale();
      await server.remove(node, request);
      removed(dir, name);
    });
  }

  async function rename(
    request: Request,
    source: Inode,
    { newdir, flags = 0 }: { newdir: number; flags?: number },
  ) {
    if (flags & ~RENAME_NOREPLACE) {
      throw new NineError("EINVAL", `Rename flags ${flags}: only RENAME_NOREPLACE works`);
    }
    const oldName = request.name();
    const name = request.name();
    const dir = inodes.get(newdir);
    fs.cache.changing(dir, name);
    async function move(node: object): Promise<void> {
      // The kernel moves the inode that it has cached.
      const moved = source.children?.get(oldName);
      if (moved?.attr.qid.path !== server.qid(node).path) throw stale();
      fs.moves.outdatedPaths.check(request.header.pid, source, dir);
      await server.rename(node, dir.node, name, flags === RENAME_NOREPLACE, request);
      inodes.unlink(source, oldName);
      removed(dir, name);
      inodes.link(moved, { dir, name, node });
    }
    dir.changing++;
    await takingAway(source, oldName, () => change(request, source, oldName, move)).finally(() =>
      dir.changing--
    );
  }

  return {
    LOOKUP(request, dir) {
      const name = request.name();
      if (isKnownMissing(dir, name, request)) {
        fs.endRetry(request.header.pid);
        fs.moves.replacedPaths.check(request.header.pid, dir);
        throw MISSING;
      }
      const found = fs.lookup(dir, name, request);
      return mayLag ? found.catch(cachedAsMissing) : found;
    },
    MKDIR(request, dir) {
      const { mode } = request.take(abi.mkdir_in);
      return make(request, dir, request.name(), S.IFDIR | mode);
    },
    MKNOD(request, dir) {
      const { mode, rdev } = request.take(abi.mknod_in);
      return make(request, dir, request.name(), mode, { rdev });
    },
    SYMLINK(request, dir) {
      const name = request.name();
      const target = pathOfBytes(request.string());
      if (target === undefined) throw new NineError("ENAMETOOLONG", "The target is too long as UTF-8");
      return make(request, dir, name, S.IFLNK | 0o777, { target });
    },
    async READLINK(request, inode) {
      const target = await fs.through(
        inode,
        undefined,
        (node) => readContainedLink(fs, node, request, containsLinks),
      );
      return (out) => out.data(bytesOfPath(target));
    },
    async LINK(request, dir) {
      const inode = inodes.get(request.take(abi.link_in).oldnodeid);
      const name = request.name();
      fs.cache.changing(dir, name);
      await server.link(inode.node, dir.node, name, request);
      return await fs.lookup(dir, name, request);
    },
    UNLINK: (request, dir) => remove(request, dir, false),
    RMDIR: (request, dir) => remove(request, dir, true),
    RENAME: (request, dir) => rename(request, dir, request.take(abi.rename_in)),
    RENAME2: (request, dir) => rename(request, dir, request.take(abi.rename2_in)),
  };
}

/** For an entry with node ID 0, the kernel gives ENOENT until the entry expires. */
function cachedAsMissing(thrown: unknown): Reply {
  if (errnoOf(thrown) !== Errno.ENOENT) throw thrown;
  return (out) => out.put(abi.entry_out, { entry_valid: LAG_SEC }).zeros(abi.attr.bytes);
}

import { setTimeout as sleep } from "node:timers/promises";
import {
  bytesOfName,
  bytesOfPath,
  Errno,
  errnoOf,
  type Invalidation,
  NineError,
  type Qid,
  Qt,
  reasonOf,
  S,
} from "../../../9p/mod.ts";
import type { WatchedFile } from "../../../9p/watches/mod.ts";
import type { FileSystem, Operation } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import { abi, Opcode } from "../kernel/abi.ts";
import { type Reply, type Request, UNINTERRUPTED } from "../kernel/request.ts";
import type { Order } from "./replayer.ts";
import { ReplayerProcess } from "./replayer_process.ts";
import { Watchers } from "./watchers.ts";

/** As inotify's own queue by default. More are dropped. */
const QUEUED_MAX = 16_384;
/** How often to look for watchers while changes come, and how long a found one is assumed to remain. */
const LOOK_MS = 2000;
const WATCHED_MS = 30_000;
const PAUSE_MS = 50;
const LOOKED_AHEAD = 64;
const TRIES_MAX = 5;
/** Node IDs from here on are no file's. */
const FIRST_PHANTOM = 2 ** 50;
/** A directory at the top of the mount that only the replayer finds. It has the directories that were removed on the server. */
const LIMBO = FIRST_PHANTOM;

interface Changed {
  readonly dir: Inode;
  readonly name: string;
  /** The file that the kernel knew by that name. */
  readonly before: Inode | undefined;
  /** The name may have come or gone. */
  readonly isOfName: boolean;
  /** The name was created, even if it was removed again since. */
  readonly isNew: boolean;
  /** Set if the node has said what the name leads to, so that no walk is needed. */
  readonly reported?: { readonly known: WatchedFile | undefined; readonly found: WatchedFile | undefined };
  /** Stands for the removal of `dir` itself, which had these files. */
  readonly lastFiles?: ReadonlyMap<string, WatchedFile>;
  /** With `lastFiles`: the path that `dir` had in the mount. */
  readonly lastPath?: string;
}

type Call = Pick<Order, "does" | "isDirectory"> & {
  /** For a removal: a program watches the file itself. */
  readonly isWatched?: boolean;
  /** For a removal: another file has the name by now. */
  readonly isReplaced?: boolean;
};

/** The call that the replayer is making. */
type Current = Changed & Call & {
  isInLimbo: boolean;
  isRaised?: boolean;
  isFaked?: boolean;
  isMade?: boolean;
};

/**
 * Raises inotify events for what others change. The kernel raises them only for system calls, so a process of ours makes the
 * call again, and its requests are answered here without any change being sent to the server (docs/design/mount.md#inotify).
 */
export class Replay {
  readonly watchers: Watchers;
  readonly #queue = new Map<string, Changed>();
  /** The node has forgotten which directories of host folders it watches, or may have. */
  #mustWatchAgain = false;
  #isRunning = false;
  #process: ReplayerProcess | undefined;
  #current: Current | undefined;
  #nextPhantom = LIMBO + 1;
  /** The files whose events could not be raised, as happens when their directory has just been removed too. */
  readonly #unreached = new WeakMap<Inode, Map<string, WatchedFile>>();
  /** The inode numbers that programs watch. They are looked up once for each batch of changes, if it needs them. */
  #watched: Promise<Set<number>> | undefined;

  constructor(
    readonly fs: FileSystem,
    readonly mounted: { readonly path: string; readonly device: string },
    readonly log: (message: string) => void,
  ) {
    this.watchers = new Watchers(
      mounted.device,
      () => Array.from(fs.inodes.all(), ({ attr }) => Number(attr.qid.path)),
    );
  }

  changed({ file, dir, name, isNew = false }: Invalidation): void {
    if (file === undefined && dir === undefined) {
      this.#mustWatchAgain = true;
      if (!this.#isRunning) this.#run();
    }
    if (dir === undefined || name === undefined) return;
    for (const inode of this.fs.inodes.withQid(dir)) {
      const isOfName = file === undefined;
      const key = `${inode.id} ${isOfName} ${name}`;
      const queued = this.#queue.get(key);
      if (queued ? !isNew : this.#queue.size >= QUEUED_MAX) continue;
      this.#queue.set(key, {
        dir: inode,
        name,
        before: inode.children?.get(name),
        isOfName,
        ...queued,
        isNew,
      });
      if (!this.#isRunning) this.#run();
    }
  }

  /** A name that led to `known` leads to `found` now. Either is undefined for no file. */
  found(dir: Inode, name: string, { isNew, ...reported }: Changed["reported"] & { isNew: boolean }): void {
    const key = `${dir.id} reported ${name}`;
    const queued = this.#queue.get(key);
    const known = queued ? queued.reported!.known : reported.known;
    const child = dir.children?.get(name);
    // A lookup may have given the name to the new file already.
    const isReplaced = known && !known.isDirectory && known.file !== child?.attr.qid.path;
    this.#queue.set(key, {
      dir,
      name,
      before: queued?.before ?? (isReplaced && this.fs.inodes.withQid(known.file)[0] || child),
      isOfName: true,
      isNew: isNew || queued?.isNew === true,
      reported: { known, found: reported.found },
    });
    if (!this.#isRunning) this.#run();
  }

  /** The directory at that path of the mount was removed on the server, with these files. */
  removed(dir: Inode, lastPath: string, lastFiles: ReadonlyMap<string, WatchedFile>): void {
    const name = `${dir.id}`;
    this.#queue.set(name, { dir, name, before: dir, isOfName: true, isNew: false, lastFiles, lastPath });
    if (!this.#isRunning) this.#run();
  }

  /** Resolves when the queue has room. `found` drops nothing, so its caller waits for this. */
  async room(): Promise<void> {
    while (this.#queue.size >= QUEUED_MAX / 2) await sleep(PAUSE_MS);
  }

  /** The handler for a request of the replayer; undefined if the usual one applies. */
  operationFor({ header }: Request): Operation | undefined {
    if (header.pid !== this.#process?.pid) return undefined;
    return header.opcode === Opcode.GETATTR && !this.#current?.isInLimbo ? undefined : this.#answer;
  }

  /** `LIMBO` has no inode, so the removed directory stands in for it. */
  inodeFor({ header }: Request): Inode | undefined {
    return header.nodeid === LIMBO && header.pid === this.#process?.pid ? this.#current?.dir : undefined;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#queue.size > 0 || this.#mustWatchAgain) {
      const changes = this.#take();
      const mustWatchAgain = this.#mustWatchAgain;
      this.#mustWatchAgain = false;
      try {
        if (await this.watchers.mayExist()) {
          this.#mustWatchAgain ||= mustWatchAgain;
          await this.#replayForAWhile(changes);
          continue;
        }
      } catch (thrown) {
        this.log(`Cannot raise inotify events: ${reasonOf(thrown)}`);
      } finally {
        this.#process = undefined;
      }
      await sleep(LOOK_MS);
    }
    this.#isRunning = false;
  }

  #take(): Changed[] {
    const changes = [...this.#queue.values()];
    this.#queue.clear();
    return changes;
  }

  async #replayForAWhile(changes: Changed[]): Promise<void> {
    await using process = this.#process = new ReplayerProcess();
    for (const untilMs = performance.now() + WATCHED_MS;; changes = this.#take()) {
      if (this.#mustWatchAgain) await this.#watchAgain();
      this.#watched = undefined;
      for (const [at, change] of changes.entries()) {
        if (at % LOOKED_AHEAD === 0) await this.#lookAhead(changes.slice(at, at + LOOKED_AHEAD));
        await (change.lastFiles ? this.#replayRemoval(change, process) : this.#replay(change, process));
      }
      if (performance.now() > untilMs) return;
      await sleep(PAUSE_MS);
    }
  }

  /** Fills the node's cache in one round trip, where each replayed call would take its own. It meets any error again. */
  async #lookAhead(changes: readonly Changed[]): Promise<void> {
    const walks = changes.filter(({ reported }) => reported?.found)
      .map(({ dir, name }) => Promise.try(() => this.fs.server.walk(dir.node, name, UNINTERRUPTED)));
    await Promise.allSettled(walks);
  }

  /** An inotify watcher makes no call that would renew the node's watches. */
  async #watchAgain(): Promise<void> {
    const { inodes, cache } = this.fs;
    this.#mustWatchAgain = false;
    for (const dir of inodes.all()) {
      if (dir.isDirectory && inodes.has(dir)) await cache.learn(dir, UNINTERRUPTED);
    }
  }

  /** By way of `LIMBO`, since a new directory may have the name, and the watchers of its parent have had their event. */
  async #replayRemoval(change: Changed, process: ReplayerProcess): Promise<void> {
    const { dir, lastFiles, lastPath } = change;
    const { inodes } = this.fs;
    const files = new Map([...this.#unreached.get(dir) ?? [], ...lastFiles!]);
    for (const [name, known] of files) {
      const reported = { known, found: undefined };
      const before = dir.children?.get(name);
      await this.#replay({ dir, name, before, isOfName: true, isNew: false, reported }, process, true);
    }
    // Watchers go by paths, and may have heard of the new directory's files already. A removal must not be the last word on those.
    for (const [name, { isDirectory }] of await this.#filesAt(lastPath!, [...files.keys()])) {
      const made = {
        dir,
        name,
        before: undefined,
        isOfName: true,
        isNew: true,
        isDirectory,
        isInLimbo: true,
      };
      await this.#call({ ...made, does: "create" }, `/${process.xattr}/${dir.id}`, process);
    }
    // The kernel treats the inode as dead from now on, so no lookup may give it again.
    for (const { dir: above, name } of dir.dentries) inodes.unlink(above, name);
    dir.place = undefined;
    await this.#call(
      { ...change, does: "remove", isDirectory: true, isInLimbo: true },
      `/${process.xattr}`,
      process,
    );
  }

  /** Those of the names that exist in the directory that has this path now. */
  async #filesAt(path: string, names: readonly string[]): Promise<Map<string, WatchedFile>> {
    const { server, inodes } = this.fs;
    const files = new Map<string, WatchedFile>();
    let dir = inodes.root.node;
    try {
      for (const name of path.split("/").filter(Boolean)) dir = await server.walk(dir, name, UNINTERRUPTED);
    } catch {
      return files;
    }
    server.hold(dir);
    for (let at = 0; at < names.length; at += LOOKED_AHEAD) {
      await Promise.allSettled(
        names.slice(at, at + LOOKED_AHEAD).map(async (name) => {
          files.set(name, fileOf(server.qid(await server.walk(dir, name, UNINTERRUPTED))));
        }),
      );
    }
    server.drop(dir);
    return files;
  }

  /** Has the replayer make the call in the folder at that path of the mount. */
  #call(current: Current, below: string, process: ReplayerProcess): Promise<void> {
    const { does, isDirectory, name } = this.#current = current;
    const folder = [...bytesOfPath(this.mounted.path + below)];
    return process.run({ does, isDirectory, folder, name: [...bytesOfName(name)] });
  }

  async #replay(change: Changed, process: ReplayerProcess, isInLimbo = false): Promise<void> {
    const { dir, name, reported } = change;
    const calls = await this.#whatHappened(change);
    // One report stands for a new file and the writes to it.
    if (reported?.found?.isDirectory === false && calls.at(-1)?.does === "create") {
      calls.push({ does: "modify", isDirectory: false });
    }
    for (const call of calls) {
      const below = isInLimbo ? `/${process.xattr}/${dir.id}` : this.fs.inodes.pathOf(dir);
      const { isReplaced } = call;
      const current: Current = { ...change, ...call, isInLimbo };
      if (below === undefined) return this.#noteUnreached(change);
      if (!isReplaced) await this.#call(current, below, process);
      // The removal needs a lookup, and a program may put the new file into the kernel's cache at any moment.
      for (let tries = 0; isReplaced && !current.isFaked && tries < TRIES_MAX; tries++) {
        await this.fs.device.invalidateEntry(dir.id, name, false);
        await this.#call(current, below, process);
      }
      if (current.isRaised) this.#unreached.get(dir)?.delete(name);
      else this.#noteUnreached(change);
    }
  }

  #noteUnreached({ dir, name, reported }: Changed): void {
    const files = this.#unreached.getOrInsert(dir, new Map());
    if (reported?.known && files.size < QUEUED_MAX) files.set(name, reported.known);
  }

  async #whatHappened(change: Changed): Promise<Call[]> {
    const { dir, name, before, isOfName, isNew, reported } = change;
    if (!isOfName) return [{ does: "modify", isDirectory: false }];
    const known = reported ? reported.known : before && fileOf(before.attr.qid);
    let found = reported?.found;
    try {
      if (!reported) {
        found = fileOf(this.fs.server.qid(await this.fs.server.walk(dir.node, name, UNINTERRUPTED)));
      }
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) return [];
    }
    const isSame = found?.file === known?.file;
    const made: Call = { does: "create", isDirectory: (found ?? known)?.isDirectory ?? false };
    if (found && isSame) return [isNew ? made : { ...made, does: "modify" }];
    // A program that watches a replaced file itself, and not its directory, must hear that the file has gone.
    const isWatched = await this.#isWatchedFile(before, found);
    if (found && !isWatched) return [made];
    if (before && dir.children?.get(name) === before) {
      await this.fs.device.invalidateEntry(dir.id, name, false);
    }
    const removed: Call = { does: "remove", isDirectory: known?.isDirectory ?? false, isWatched };
    if (found) return [{ ...removed, isReplaced: true }, made];
    return isNew ? [made, removed] : [removed];
  }

  async #isWatchedFile(inode: Inode | undefined, successor: WatchedFile | undefined): Promise<boolean> {
    if (!inode || inode.isDirectory || inode.attr.qid.path === successor?.file) return false;
    this.#watched ??= this.watchers.inodes();
    return (await this.#watched).has(Number(inode.attr.qid.path));
  }

  readonly #answer: Operation = async (request, inode): Promise<Reply | void> => {
    const current = this.#current!;
    switch (request.header.opcode) {
      case Opcode.GETXATTR:
        request.take(abi.getxattr_in);
        if (inode === current.dir && request.name() === this.#process!.xattr) {
          return (out) => out.put(abi.getxattr_out, {});
        }
        throw new NineError("ENODATA", "No such attribute");
      case Opcode.LOOKUP:
        return await this.#lookup(inode, request.name(), request);
      // Attributes that the kernel does not keep.
      case Opcode.GETATTR: {
        const attr = request.header.nodeid === LIMBO ? { ...inode.attr, mode: S.IFDIR | 0o777 } : inode.attr;
        return (out) => this.fs.putAttr(out.put(abi.attr_out, {}), attr, inode);
      }
      case Opcode.SETATTR: {
        const attr = await this.fs.getattr(inode, undefined, request);
        current.isRaised = true;
        return (out) => this.fs.putAttr(out.put(abi.attr_out, {}), attr, inode);
      }
      case Opcode.MKDIR:
      case Opcode.MKNOD:
        current.isMade = current.isRaised = true;
        return this.#phantom();
      case Opcode.UNLINK:
      case Opcode.RMDIR:
        if (!current.isFaked) break;
        current.isRaised = true;
        return;
    }
    throw new NineError("EPERM", "A replayed call changes nothing");
  };

  /** A new name is not there yet, and a removed one still is. A file that has taken a removed name meanwhile is left alone. */
  #lookup(dir: Inode, name: string, request: Request): Reply | Promise<Reply> {
    const current = this.#current!;
    if (current.isInLimbo && name === this.#process!.xattr) {
      const attr = { ...current.dir.attr, mode: S.IFDIR | 0o777 };
      return (out) => this.fs.putAttr(out.put(abi.entry_out, { nodeid: LIMBO }), attr, dir);
    }
    if (request.header.nodeid === LIMBO) {
      if (!this.fs.inodes.has(dir)) throw new NineError("ENOENT", "No program has the directory any more");
      current.isFaked = current.lastFiles !== undefined;
      return this.#entryOf(dir);
    }
    const known = dir.children?.get(name);
    const mayRemove = known === undefined || known === current.before || current.isReplaced;
    const isFaked = dir === current.dir && name === current.name &&
      (current.does === "create" ? !current.isMade : current.does === "remove" && mayRemove);
    if (current.isInLimbo && current.isMade) throw new NineError("ENOENT", "The directory was removed");
    if (!isFaked) return this.fs.lookup(dir, name, request);
    current.isFaked = true;
    if (current.does === "remove") return this.#removedFile() ?? this.#phantom();
    throw new NineError("ENOENT", "The file is about to be made");
  }

  /** The kernel's own inode of the file that is gone, so that the watchers of that file get events too. */
  #removedFile(): Reply | undefined {
    const { dir, name, before, isWatched } = this.#current!;
    if (!before || !isWatched || !this.fs.inodes.has(before)) return undefined;
    // The kernel would take a file that is open, or has another name, for deleted.
    const hasOtherName = before.dentries.some((one) => one.dir !== dir || one.name !== name);
    if (before.opens.length > 0 || hasOtherName) return undefined;
    this.fs.lengths.told(before, before.attr.size);
    return this.#entryOf(before);
  }

  #entryOf(inode: Inode): Reply {
    inode.lookups++;
    return (out) => this.fs.putAttr(out.put(abi.entry_out, { nodeid: inode.id }), inode.attr, inode);
  }

  /** An entry that has already expired, so the next use of its name looks it up again. */
  #phantom(): Reply {
    const { dir, isDirectory } = this.#current!;
    const attr = { ...dir.attr, mode: isDirectory ? S.IFDIR : S.IFIFO, nlink: 1 };
    return (out) => this.fs.putAttr(out.put(abi.entry_out, { nodeid: this.#nextPhantom++ }), attr, dir);
  }
}

function fileOf({ path, type }: Qid): WatchedFile {
  return { file: Number(path), isDirectory: (type & Qt.DIR) !== 0, stamp: "" };
}

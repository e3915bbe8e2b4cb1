import { setTimeout as sleep } from "node:timers/promises";
import {
  bytesOfName,
  bytesOfPath,
  Errno,
  errnoOf,
  type Invalidation,
  NineError,
  Qt,
  reasonOf,
  S,
} from "../../../9p/mod.ts";
import type { FileSystem, Operation } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import { abi, Opcode } from "../kernel/abi.ts";
import { type Reply, type Request, UNINTERRUPTED } from "../kernel/request.ts";
import type { Order } from "./replayer.ts";
import { ReplayerProcess } from "./replayer_process.ts";
import { hasWatchers } from "./watchers.ts";

/** As inotify's own queue by default. More are dropped. */
const QUEUED_MAX = 16_384;
/** How often to look for watchers while changes come, and how long a found one is assumed to remain. */
const LOOK_MS = 2000;
const WATCHED_MS = 30_000;
const PAUSE_MS = 50;
/** Node IDs from here on are no file's. */
const FIRST_PHANTOM = 2 ** 50;
/** The only requests of the replayer that reach the server. */
const PASSED: readonly number[] = [Opcode.GETATTR, Opcode.OPENDIR, Opcode.RELEASEDIR];

interface Changed {
  readonly dir: Inode;
  readonly name: string;
  /** The file that the kernel knew by that name. */
  readonly before: Inode | undefined;
  /** The name may have come or gone. */
  readonly isOfName: boolean;
  /** The name was created, even if it was removed again since. */
  readonly isNew: boolean;
}

/**
 * Raises inotify events for what others change. The kernel raises them only for system calls, so a process of ours makes the
 * call again, and its requests are answered here without any change being sent to the server (docs/design/mount.md#inotify).
 */
export class Replay {
  readonly #queue = new Map<string, Changed>();
  /** The node has forgotten which directories of host folders it watches, or may have. */
  #mustWatchAgain = false;
  #isRunning = false;
  #process: ReplayerProcess | undefined;
  #current:
    | (Changed & Pick<Order, "does" | "isDirectory"> & { isFaked?: boolean; isMade?: boolean })
    | undefined;
  #nextPhantom = FIRST_PHANTOM;

  constructor(
    readonly fs: FileSystem,
    readonly mounted: { readonly path: string; readonly device: string },
    readonly log: (message: string) => void,
  ) {}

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

  /** The handler for a request of the replayer; undefined if the usual one applies. */
  operationFor({ header }: Request): Operation | undefined {
    return header.pid === this.#process?.pid && !PASSED.includes(header.opcode) ? this.#answer : undefined;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#queue.size > 0 || this.#mustWatchAgain) {
      const changes = this.#take();
      const mustWatchAgain = this.#mustWatchAgain;
      this.#mustWatchAgain = false;
      try {
        if (await hasWatchers(this.mounted.device)) {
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
      for (const change of changes) await this.#replay(change, process);
      if (performance.now() > untilMs) return;
      await sleep(PAUSE_MS);
    }
  }

  /** An inotify watcher makes no call that would renew the node's watches. */
  async #watchAgain(): Promise<void> {
    const { inodes, cache } = this.fs;
    this.#mustWatchAgain = false;
    for (const dir of inodes.all()) {
      if (dir.isDirectory && inodes.has(dir)) await cache.learn(dir, UNINTERRUPTED);
    }
  }

  async #replay(change: Changed, process: ReplayerProcess): Promise<void> {
    for (const what of await this.#whatHappened(change)) {
      const below = this.fs.inodes.pathOf(change.dir);
      if (below === undefined) return;
      this.#current = { ...change, ...what };
      await process.run({
        ...what,
        folder: [...bytesOfPath(this.mounted.path + below)],
        name: [...bytesOfName(change.name)],
      });
    }
  }

  async #whatHappened(
    { dir, name, before, isOfName, isNew }: Changed,
  ): Promise<Pick<Order, "does" | "isDirectory">[]> {
    const { server, device } = this.fs;
    if (!isOfName) return [{ does: "modify", isDirectory: false }];
    try {
      const { path, type } = server.qid(await server.walk(dir.node, name, UNINTERRUPTED));
      const does = isNew || path !== before?.attr.qid.path ? "create" : "modify";
      return [{ does, isDirectory: (type & Qt.DIR) !== 0 }];
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOENT) return [];
      if (before && dir.children?.get(name) === before) await device.invalidateEntry(dir.id, name, false);
      const isDirectory = before?.isDirectory ?? false;
      return (isNew ? ["create", "remove"] as const : ["remove"] as const).map((does) => ({
        does,
        isDirectory,
      }));
    }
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
      case Opcode.SETATTR: {
        const attr = await this.fs.getattr(inode, undefined, request);
        return (out) => this.fs.putAttr(out.put(abi.attr_out, {}), attr);
      }
      case Opcode.MKDIR:
      case Opcode.MKNOD:
        current.isMade = true;
        return this.#phantom();
      case Opcode.UNLINK:
      case Opcode.RMDIR:
        if (current.isFaked) return;
    }
    throw new NineError("EPERM", "A replayed call changes nothing");
  };

  /** A new name is not there yet, and a removed one still is. A file that has taken a removed name meanwhile is left alone. */
  #lookup(dir: Inode, name: string, request: Request): Reply | Promise<Reply> {
    const current = this.#current!;
    const known = dir.children?.get(name);
    const isFaked = dir === current.dir && name === current.name &&
      (current.does === "create"
        ? !current.isMade
        : current.does === "remove" && (known === undefined || known === current.before));
    if (!isFaked) return this.fs.lookup(dir, name, request);
    current.isFaked = true;
    if (current.does === "remove") return this.#phantom();
    throw new NineError("ENOENT", "The file is about to be made");
  }

  /** An entry that has already expired, so the next use of its name looks it up again. */
  #phantom(): Reply {
    const { dir, isDirectory } = this.#current!;
    const attr = { ...dir.attr, mode: isDirectory ? S.IFDIR : S.IFIFO, nlink: 1 };
    return (out) => this.fs.putAttr(out.put(abi.entry_out, { nodeid: this.#nextPhantom++ }), attr);
  }
}

import { appendFile } from "node:fs/promises";
import { basename } from "node:path";
import { within } from "../../../lib/async/pause.ts";
import { STALL_MS } from "../../../lib/stages/mod.ts";
import { exists, ignoreErrno, NineError, reasonOf, Subscribers } from "../../../os/mod.ts";
import {
  type CallChannel,
  type CallMessage,
  Child,
  type Instance,
  type Remote,
  type Run,
  STOP_MS,
  WorkerThread,
} from "../../../lib/supervisor/mod.ts";
import { folderChannel, THIN_TARGET } from "./folder_channel.ts";
import type { FolderSync, SyncOptions } from "./engine/folder_sync.ts";
import {
  expireIndexFiles,
  indexFilesIn,
  isRetired,
  openingsFile,
  removeIndexFile,
  retiredFile,
  retireIndexFile,
} from "./index_files.ts";
import type { TreeAccess, VolumeAccess } from "./tree/tree_access.ts";
import { TreeSide } from "./tree/tree_side.ts";
import type {
  FolderProgress,
  FolderReport,
  FolderSpec,
  FolderStatus,
  RightsCursor,
  ScanOptions,
  UnsyncedPath,
  UnsyncedQuery,
} from "./types.ts";
import type { WorkerCalls } from "./worker.ts";

/** A folder that is being synced. The promises resolve when nothing is left that can be done now. */
export interface RunningFolder {
  /** Why it is not in sync, if that needs attention. */
  readonly trouble: string | undefined;
  /** Its Worker has waited for a disk for longer than any command does. The questions below then return at once. */
  readonly isBlocked: boolean;
  status(): Promise<FolderStatus>;
  /**
   * Cheaper than `status`, and undefined while the Worker waits for a disk. A caller that waits for `copiedMs` to reach
   * `awaitedMs` passes that time, so that busy files and databases are copied without their usual pause.
   */
  progress(awaitedMs?: number): Promise<FolderProgress | undefined>;
  /** A change that a pass has looked at, and that is not copied yet. */
  findUnsynced(query: UnsyncedQuery): Promise<UnsyncedPath | undefined>;
  /** The first paths whose changes have been noticed and not copied. None while the Worker waits for a disk. */
  pendingPaths(): Promise<string[]>;
  /** For a backup, which passes the cursors of its last reports. Undefined while the Worker waits for a disk. */
  report(cursors: readonly RightsCursor[]): Promise<FolderReport | undefined>;
  /** Reports a change of this directory that inotify does not show. */
  noticed(path: string): Promise<void>;
  /** Waits for the changes that have been noticed. */
  settled(): Promise<void>;
  /** Compares the folder with the index. */
  scan(options?: ScanOptions): Promise<void>;
  /** Lets held deletions go, or accepts another directory at the folder's path. */
  confirm(): Promise<void>;
  /** Repairs damaged files, or deletes held old files, or else undoes held deletions and the changes that the direction keeps back. */
  revert(): Promise<void>;
  stop(): Promise<void>;
  /** Stops, and deletes the index. Both sides keep their files. */
  remove(): Promise<void>;
}

export interface MainCalls {
  troubled(name: string, error: string | undefined): void;
  reportChanged(name: string): void;
}

interface Started {
  readonly options: SyncOptions;
  readonly tree: TreeSide;
  trouble?: string;
}

/** More changes of the tree than this in one turn are reported as one for everything. */
const CHANGES_MAX = 50_000;
/** A Worker that takes longer to give a status or a report is waiting for a disk. */
const STATUS_MS = 5000;
/** The limit for cheap questions. It is shorter than the time that another node waits for this one's answer. */
const ANSWER_MS = 1000;
/** How often a command that waits for a folder checks that its volume can still make room. */
const BLOCKED_MS = 1000;
const NONE = { count: 0, first: [] };

export function idleStatus(state: FolderStatus["state"], reason?: string): FolderStatus {
  return {
    state,
    reason,
    files: 0,
    bytes: 0,
    deletions: { folder: 0, tree: 0 },
    problems: NONE,
    unsynced: NONE,
    failures: 0,
  };
}

/** Runs folders in one supervised Worker, which exists only while there are any. */
export class FolderRunner {
  readonly troubled = new Subscribers<[spec: SyncOptions, trouble: string]>();
  readonly reportChanged = new Subscribers<[spec: SyncOptions]>();
  readonly #indexFolder: string;
  readonly #excluded: readonly string[];
  readonly #started = new Map<string, Started>();
  #child: Child | undefined;
  #calls: CallChannel | undefined;
  #thread: WorkerThread<CallMessage, CallMessage> | undefined;

  /** `excluded`: real paths that no folder syncs. */
  constructor(indexFolder: string, excluded: readonly string[]) {
    this.#indexFolder = indexFolder;
    this.#excluded = excluded;
  }

  start(spec: FolderSpec, access: TreeAccess): RunningFolder {
    const { admit, coverage: _, placeInVolume: _place, ...rest } = spec;
    const { name } = spec;
    if (this.#started.has(name)) throw new NineError("EEXIST", `${spec.folder} is being synced already`);
    Deno.mkdirSync(this.#indexFolder, { recursive: true, mode: 0o700 });
    const indexFile = `${this.#indexFolder}/${name}.sqlite`;
    const options = { ...rest, hasAdmit: admit !== undefined, indexFile, excluded: this.#excluded };
    const started: Started = { options, tree: new TreeSide(spec, access) };
    this.#started.set(name, started);
    if (this.#child === undefined) {
      this.#child = new Child({ spawn: (run) => this.#spawn(run) });
      this.#child.list("folders");
      this.#child.send("start");
    } else this.#startInWorker(started);

    const sync = (): Remote<FolderSync> => {
      if (this.#calls === undefined) throw new NineError("EIO", this.#workerError());
      return this.#calls.remote<FolderSync>(name);
    };
    let changes: [string, boolean][] = [];
    const tell = () => {
      const all = changes.length > CHANGES_MAX ? [["", true] as const] : changes;
      changes = [];
      // A new Worker begins with a scan.
      if (all.length > 0) this.#calls?.remote<FolderSync>(name).changed(all).catch(() => {});
    };
    const unwatch = started.tree.watch((path, isDeep) => {
      if (changes.length <= CHANGES_MAX && changes.push([path, isDeep]) === 1) setTimeout(tell);
    });
    const { room, awaited } = started.tree;
    const amend = (own: FolderStatus) =>
      room.amendStatus({ ...own, awaitedBytes: awaited.bytes || undefined });
    const blockage = () => room.blocked?.reason;
    const unlessBlocked = async (work: Promise<void>) => {
      const blocked = Promise.withResolvers<void>();
      using _look = setInterval(() => blockage() && blocked.resolve(), BLOCKED_MS);
      await Promise.race([work, blocked.promise]);
    };
    const stop = async () => {
      if (this.#started.get(name) !== started) return;
      unwatch();
      // A stop that fails is like a crash, from which the next start recovers.
      const stopped = this.#calls?.remote<WorkerCalls>().stop(name).catch(() => {});
      room.interrupt();
      await within(STOP_MS, Promise.resolve(stopped));
      this.#started.delete(name);
      await started.tree.close();
      if (this.#started.size === 0) await this.close();
    };
    const troubleOf = () => this.#calls === undefined ? this.#workerError() : blockage() ?? started.trouble;
    const remainingMs = () => STALL_MS - (this.#thread?.blockedMs() ?? 0);
    // A command asks many questions, and all of them together must not wait longer than one stall.
    const answer = <T>(limitMs: number, question: Promise<T>) =>
      within(Math.max(0, Math.min(limitMs, remainingMs())), question);
    return {
      get trouble() {
        return troubleOf();
      },
      get isBlocked() {
        return remainingMs() <= 0;
      },
      status: async () => {
        tell();
        return await answer(
          STATUS_MS,
          Promise.try(() => sync().status().then(amend)).catch(() => undefined),
        ) ??
          idleStatus("failing", troubleOf() ?? "A folder's disk does not answer");
      },
      progress: async (awaitedMs) => {
        tell();
        const progress = await answer(ANSWER_MS, sync().progress(awaitedMs));
        return progress && room.amendProgress(progress);
      },
      findUnsynced: async (query) => {
        const answered = await answer(STALL_MS, sync().findUnsynced(query).then((found) => ({ found })));
        return answered ? answered.found : { path: "", isStuck: true, reason: "Its disk does not answer" };
      },
      pendingPaths: async () => await answer(STATUS_MS, sync().pendingPaths()) ?? [],
      report: async (cursors) => await answer(STATUS_MS, sync().report(cursors)),
      noticed: async (path) =>
        await answer(ANSWER_MS, sync().noticed(path, { isDeep: true, isOngoing: false })),
      settled: async () => (tell(), await unlessBlocked(sync().settled())),
      scan: async (options = {}) => (tell(), await unlessBlocked(sync().scan(options))),
      confirm: async () => await unlessBlocked(sync().confirm()),
      revert: async () => await unlessBlocked(sync().revert()),
      stop,
      remove: async () => {
        await stop();
        this.removeIndex(name);
      },
    };
  }

  /**
   * Notes how far the log of a paused folder's volume reached when it was opened. If a backup was copied over the volume, its
   * log may have passed the folder's position again by the time that the folder is resumed.
   */
  async notePaused(name: string, { id, after }: VolumeAccess["opening"]): Promise<void> {
    const file = openingsFile(`${this.#indexFolder}/${name}.sqlite`);
    // Without the directory, the folder has never run.
    await ignoreErrno(["ENOENT"], appendFile(file, `${id} ${after}\n`, { flush: true }));
  }

  /** Likewise for a folder that was removed. */
  async noteRetired(name: string, { id, after }: VolumeAccess["opening"]): Promise<void> {
    const file = retiredFile(`${this.#indexFolder}/${name}.sqlite`);
    if (exists(file)) await appendFile(openingsFile(file), `${id} ${after}\n`, { flush: true });
  }

  removeIndex(name: string): void {
    removeIndexFile(`${this.#indexFolder}/${name}.sqlite`);
  }

  /** Sets indexes aside. Only the same folder goes on from such an index, at any path. */
  retireIndexes(isOver: (name: string) => boolean): void {
    for (const file of indexFilesIn(this.#indexFolder)) {
      if (!isRetired(file) && isOver(basename(file, ".sqlite"))) retireIndexFile(file);
    }
  }

  /** Deletes the indexes that were set aside long ago, except for those with these names. */
  expireIndexes(kept: ReadonlySet<string>): void {
    expireIndexFiles(this.#indexFolder, kept);
  }

  #workerError(): string {
    return `The Worker for folders is not running: ${this.#child?.lastError ?? "see lux9 ps"}`;
  }

  #startInWorker(started: Started): void {
    started.trouble = undefined;
    this.#calls?.remote<WorkerCalls>().start(started.options)
      .catch((thrown) => started.trouble = reasonOf(thrown));
  }

  #spawn(run: Run): Instance {
    const main: MainCalls = {
      reportChanged: (name) => {
        const started = this.#started.get(name);
        if (started) this.reportChanged.emit(started.options);
      },
      troubled: (name, error) => {
        const started = this.#started.get(name);
        if (started) started.trouble = error;
        if (started && error !== undefined) this.troubled.emit(started.options, error);
      },
    };
    const calls = folderChannel(
      (message, transfer) => thread.post(message, transfer),
      (name) => {
        if (name.endsWith(THIN_TARGET)) {
          return this.#started.get(name.slice(0, -THIN_TARGET.length))?.tree.thin;
        }
        return name === "" ? main : this.#started.get(name)?.tree;
      },
    );
    const thread = new WorkerThread<CallMessage, CallMessage>(new URL("./worker.ts", import.meta.url), {
      name: "folders",
      onMessage: (message) => calls.receive(message),
      onExit: (reason) => {
        if (this.#calls === calls) this.#calls = this.#thread = undefined;
        calls.close(new NineError("EIO", `The Worker for folders has ended: ${reason ?? "it was stopped"}`));
        run.exited(reason);
      },
    });
    this.#calls = calls;
    this.#thread = thread;
    const worker = calls.remote<WorkerCalls>();
    worker.ready().then(run.ready, () => {});
    for (const started of this.#started.values()) this.#startInWorker(started);
    return {
      stop: () => void worker.close().then(() => thread.kill(), () => {}),
      kill: (reason) => thread.kill(reason),
      memory: () => thread.memory(),
    };
  }

  async close(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    const left = [...this.#started.values()];
    await child?.close();
    for (const { tree } of left) await tree.close();
  }
}

import { readdir } from "node:fs/promises";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { Errno, errnoOf, ignoreErrno, NineError, reasonOf } from "../../../os/mod.ts";
import { type ChunkReader, decodeDescriptor } from "../../chunks/mod.ts";
import { roomAt } from "../../disk/mod.ts";
import type { IndexReader } from "../../store/mod.ts";
import {
  isKept,
  KEPT_DIRECTORY,
  OWN_ROOT,
  THIN_HISTORY_BYTES,
  THIN_SPARED_BYTES,
  type ThinFile,
  type ThinRoot,
} from "../../store/thin_rows.ts";
import type { OnDemand } from "../copies/on_demand.ts";
import type { Questions } from "../questions.ts";
import type { PurgeReport } from "../reports.ts";
import type { CollectionScheduler } from "../space/collection_scheduler.ts";
import type { FreeSpace } from "../space/free_space.ts";
import type { KeptContents, SyncedFile, ThinJobs, ThinStep } from "../thin_jobs.ts";
import { ThinReads } from "./thin_reads.ts";

/** Changed files are looked at after this long, so that one job covers many. */
const PROTECT_MS = 500;
/** Packs are compacted whenever this much has left them, and sooner on a full disk. */
const RELEASED_BYTES_MAX = 1 << 30;
const COMPACT_AGAIN_MS = 5000;
/** Garbage is collected when history has grown by this part of its limit. */
const GROWN_PART = 1 / 8;
/** A folder counts as fetching for this long after its last chunk. */
const FETCHING_MS = 3000;
const AWAITED_MS_MAX = 20_000;
const LOOK_MS = 100;
/** A folder that lacks room says so after each of its rounds. */
const LACKING_MS = 5 * 60_000;
const COUNTED_FILES_MAX = 2000;
const STRAY_PATHS_MAX = 20;

export interface ThinVolumeOptions {
  readonly reader: ChunkReader;
  readonly questions: Questions;
  readonly onDemand: OnDemand;
  readonly collections: CollectionScheduler;
  readonly space: FreeSpace;
  index(): IndexReader;
  /** Whether the volume has the thin format. Every read asks. */
  isOn(): boolean;
  /** Shows the Worker's latest commits. */
  renew(): void;
  historyBytesMax(): number | undefined;
  /** Whether the user has left the size limit of history as it is. */
  hasDefaultLimit(): boolean;
  onError(message: string): void;
}

/** The main isolate's side of a volume's thin folders. */
export class ThinVolume {
  readonly reads: ThinReads;
  /** The thin folders that are being synced, and whose disks are there. */
  readonly present: Set<string> = new Set();
  readonly #options: ThinVolumeOptions;
  readonly #closing = new AbortController();
  #lastJob = 0;
  #releasedBytes = 0;
  #keptBytes = 0;
  #fetchedMs = -Infinity;
  #lackedRoomMs = -Infinity;
  /** The contents that are known to have no external chunks, or are being taken back. */
  readonly #takenBack = new Map<string, Promise<void> | undefined>();
  #protectedSeq: number | undefined;
  #protectTimer: ReturnType<typeof setTimeout> | undefined;
  #compactTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: ThinVolumeOptions) {
    this.#options = options;
    const { reader, questions, onDemand, index } = options;
    const { signal } = this.#closing;
    this.reads = new ThinReads({
      reader,
      signal,
      find: (id) => (signal.throwIfAborted(), index().chunks.find(id)),
      readHere: (ids) => questions.readChunks(ids),
      readElsewhere: async (ids) => {
        const answer = await onDemand.pass(ids, signal);
        if (answer.chunks.some(Boolean)) this.#fetchedMs = performance.now();
        return answer;
      },
      fetchLists: (content) => this.#fetchLists(content),
      areFoldersPresent: () => this.away().length === 0,
    });
  }

  get isOn(): boolean {
    return this.#options.isOn();
  }

  /** The size limit of history where the user has set none. */
  get historyBytes(): number | undefined {
    return this.isOn ? this.#options.index().meta(THIN_HISTORY_BYTES) as number | undefined : undefined;
  }

  /** The size of the young last copies, if they keep history above its default limit, and that limit. */
  get spared(): { bytes: number; bytesMax: number } | undefined {
    const bytesMax = this.#options.hasDefaultLimit() ? this.historyBytes : undefined;
    if (bytesMax === undefined) return undefined;
    const bytes = Number(this.#options.index().meta(THIN_SPARED_BYTES) ?? 0);
    return bytes > 0 ? { bytes, bytesMax } : undefined;
  }

  /** Whether a change to one of the folders waits for room. */
  get isRoomNeeded(): boolean {
    return performance.now() - this.#lackedRoomMs < LACKING_MS;
  }

  roots(): ThinRoot[] {
    return this.isOn ? this.#options.index().thin.roots() : [];
  }

  /** The folders that hold contents of the volume, and that are missing, paused or no longer synced. */
  away(): string[] {
    return this.roots().filter(({ number, folder }) =>
      !this.present.has(folder) && this.#options.index().thin.filesBelow(number, "", 1).length > 0
    ).map(({ folder }) => folder);
  }

  /** See `ThinJobs`. */
  async attach(
    folder: string,
    ino: number,
    becomesThin: boolean,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const isKnown = this.roots().some((root) => root.folder === folder);
    const root = await this.run("attach", [folder, ino, becomesThin], signal);
    // The database file itself must have the format before the log has an operation that needs it.
    if (root !== undefined && !isKnown) {
      await this.#options.collections.catchUp(false);
    }
    return root;
  }

  async detach(root: number | undefined, signal: AbortSignal): Promise<void> {
    // No operation that refers to the folder may be left in the log.
    if (!await this.#options.collections.catchUp()) {
      throw new NineError("EAGAIN", "The volume cannot apply its latest changes: see lux9 status");
    }
    await this.run("detach", [root], signal);
    await this.#options.collections.catchUp(false);
  }

  async refer(files: readonly SyncedFile[], signal: AbortSignal): Promise<void> {
    const { thin } = this.#options.index();
    const news = files.filter(({ root, path, stamp, content }) =>
      !thin.filesAt(root, path).some((known) =>
        known.stamp === stamp && known.content.toHex() === content.toHex() &&
        known.covered === decodeDescriptor(content).size
      )
    );
    if (news.length > 0) await this.run("refer", [news], signal);
  }

  async keep(
    root: number,
    path: string,
    successor: Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<KeptContents> {
    const kept = await this.run("keep", [root, path, successor], signal);
    this.#keptBytes += kept.bytes;
    if (this.#keptBytes > (this.#options.historyBytesMax() ?? Infinity) * GROWN_PART) {
      this.#keptBytes = 0;
      this.#options.collections.collectSoon();
      // A deleted file stays until the other replicas have seen its deletion.
      this.#options.collections.collectLater();
    }
    return kept;
  }

  /** Gives a folder that is fetching files some time, so that a backup does not download these chunks a second time. */
  async awaitFetched(ids: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    const untilMs = performance.now() + AWAITED_MS_MAX;
    while (
      !signal.aborted && !this.#closing.signal.aborted &&
      performance.now() < Math.min(untilMs, this.#fetchedMs + FETCHING_MS) &&
      ids.some((id) => !this.#options.index().chunks.find(id))
    ) await pause(LOOK_MS, signal);
  }

  /** Call while a folder's disk is full. Has expired versions removed, and returns the size of the old versions in files. */
  lacksRoom(root: number): number {
    this.#lackedRoomMs = performance.now();
    const kept = [root, OWN_ROOT].flatMap((one) =>
      this.#options.index().thin.filesBelow(one, KEPT_DIRECTORY, COUNTED_FILES_MAX)
    );
    if (kept.length > 0 || this.spared) this.#options.collections.collectLater();
    return kept.reduce((bytes, { content }) => bytes + decodeDescriptor(content).size, 0);
  }

  /** The machine's paths of the old versions that were kept with these contents. */
  keptWith(content: Uint8Array): string[] {
    return this.#options.index().thin.filesWith(content).filter(isKept).map(({ root, path }) =>
      `${this.roots().find(({ number }) => number === root)?.folder ?? this.#options.space.folder}/${path}`
    );
  }

  /**
   * A thin folder can outlive the data directory that kept old versions in it. Those may be last copies,
   * and nothing tells which paths they had, so only the user may delete them.
   */
  async strayVersions(): Promise<PurgeReport["strayVersions"]> {
    const paths: string[] = [];
    for (const { number, folder } of this.roots()) {
      const listing = readdir(`${folder}/${KEPT_DIRECTORY}`);
      for (
        const name of await ignoreErrno(["ENOENT", "ENOTDIR", "EACCES", "EIO", "ENOTCONN"], listing) ?? []
      ) {
        const path = `${KEPT_DIRECTORY}/${name}`;
        if (this.#options.index().thin.filesAt(number, path).length === 0) paths.push(`${folder}/${path}`);
      }
    }
    return paths.length > 0 ? { count: paths.length, paths: paths.slice(0, STRAY_PATHS_MAX) } : undefined;
  }

  /** The conflict files with this prefix, beside a file that is gone, whose contents went with that file. */
  lostConflicts({ root, path, content }: ThinFile, prefix: string): string[] {
    const index = this.#options.index();
    const dirs = path.split("/").slice(0, -1);
    let parent = this.roots().find(({ number }) => number === root)?.ino;
    for (const name of dirs) parent &&= index.edge(parent, name)?.ino;
    return (parent ? index.numberedNames(parent, prefix) : []).filter(({ ino }) =>
      index.node(ino)?.content?.toHex() === content.toHex() &&
      !this.#options.reader.lacking(decodeDescriptor(content)).next().done
    ).map(({ name }) => [...dirs, name].join("/")).filter((conflict) => conflict !== path);
  }

  /** A promise that a write to these contents must wait for. An acknowledged write must not depend on a folder's file. */
  takeBack(content: Uint8Array, signal: AbortSignal): Promise<void> | undefined {
    const name = content.toHex();
    if (!this.#takenBack.has(name)) {
      if (this.#takenBack.size >= 1024) this.#takenBack.clear();
      const taking = this.run("takeBack", [content.slice()]).then(() =>
        void this.#takenBack.set(name, undefined)
      );
      // The writers get the error, and the next one tries again.
      taking.catch(() => this.#takenBack.delete(name));
      this.#takenBack.set(name, taking);
    }
    const taking = this.#takenBack.get(name);
    return taking && orAborted(taking, signal);
  }

  /** Frees the space of the chunks that have left their packs. */
  async compact(): Promise<void> {
    const bytes = this.#releasedBytes;
    if (bytes === 0) return;
    clearTimeout(this.#compactTimer);
    // The Worker reports its own failures. A clone or a backup may also still be reading the packs.
    if (await this.#options.collections.compact().catch(() => false)) {
      this.#releasedBytes = Math.max(0, this.#releasedBytes - bytes);
    } else if (!this.#closing.signal.aborted) {
      this.#compactTimer = setTimeout(() => void this.compact(), COMPACT_AGAIN_MS);
    }
  }

  /** Call when the index was renewed. */
  renewed(): void {
    if (this.#protectTimer !== undefined || this.#closing.signal.aborted || !this.isOn) return;
    if (this.#options.index().seq === this.#protectedSeq) return;
    this.#protectTimer = setTimeout(() => void this.#protect(), PROTECT_MS);
  }

  async #protect(): Promise<void> {
    try {
      this.#protectedSeq = this.#options.index().seq;
      // A first copy that waits for its thin folder has no root yet.
      if (this.roots().length > 0) await this.run("protect", []);
      this.#protectTimer = undefined;
      this.renewed();
    } catch (thrown) {
      this.#protectTimer = undefined;
      if (!this.#closing.signal.aborted) this.#options.onError(reasonOf(thrown));
    }
  }

  /** Runs a job in the Worker, and frees space between its steps. */
  async run<Job extends keyof ThinJobs>(
    job: Job,
    args: Parameters<ThinJobs[Job]>,
    signal?: AbortSignal,
  ): Promise<ReturnType<ThinJobs[Job]>> {
    const { questions, collections, space, renew } = this.#options;
    const id = ++this.#lastJob;
    for (let step: ThinStep = { do: "begin", id, job, args };; step = { do: "continue", id }) {
      space.makeRoom("freeing");
      const result = await questions.runThinStep(step).catch((thrown) => {
        if (errnoOf(thrown) === Errno.ENOSPC && space.isFull) space.release("freeing");
        throw thrown;
      });
      this.#closing.signal.throwIfAborted();
      renew();
      if (job === "refer") this.#takenBack.clear();
      this.#releasedBytes += result.releasedBytes;
      const isWorthCompacting = result.releasedBytes > 0 &&
        this.#releasedBytes > Math.min(RELEASED_BYTES_MAX, roomAt(space.folder).free);
      if (isWorthCompacting) await this.compact();
      else if (result.isCheckpointDue) await collections.catchUp(false);
      if (result.isDone) return result.value as ReturnType<ThinJobs[Job]>;
      if (signal?.aborted) {
        await questions.runThinStep({ do: "cancel", id });
        throw signal.reason;
      }
    }
  }

  #fetchLists(content: Uint8Array): Promise<void> | undefined {
    const { reader, onDemand } = this.#options;
    const descriptor = decodeDescriptor(content);
    if (reader.lacking(descriptor, 0, 0, true).next().done) return undefined;
    const wanted = { descriptor: content, size: descriptor.size, start: 0, end: 0, withLists: true };
    return onDemand.fetch(wanted, this.#closing.signal);
  }

  close(): void {
    this.#closing.abort(
      new NineError(
        "EBADF",
        "The volume was closed meanwhile, since it was removed or its node is stopping: see lux9 volume ls",
      ),
    );
    clearTimeout(this.#protectTimer);
    clearTimeout(this.#compactTimer);
    this.reads.clear();
  }
}

import { Errno, errnoOf, Qt, reasonOf } from "../../../9p/mod.ts";
import { looksStored } from "../../../9p/leases/mod.ts";
import { WatchClient, type WatchedFile, WATCHES_MAX, type WatchReport } from "../../../9p/watches/mod.ts";
import type { FileSystem } from "../file_system.ts";
import { type Inode, lineOf } from "../inodes.ts";
import { UNINTERRUPTED } from "../kernel/request.ts";
import type { Replay } from "./replay.ts";

/** The kernel keeps attributes in these directories for a second, so a new watch follows a request within that time. */
const KEPT_MS = 1100;
/** The delay of the first look for watchers after a pause, and of each further one. */
const FIRST_LOOK_MS = 100;
const LOOK_MS = 1000;
/** How often an unused mount checks whether its watchers have gone, or one has come without a request. */
const IDLE_LOOK_MS = 10_000;
/** The pauses before a watch that has ended is asked for again. One that was refused also waits until the mount is used. */
const RETRY_MS = 2000;
const REFUSED_MS = 30_000;
/** File times come from a clock that lags by up to one tick. */
const TICK_MS = 20;
/** A node whose listing never ends must not take all memory. */
const NAMES_MAX = 1_000_000;

type Entry = Extract<WatchReport, { kind: "entry" }>;

/** What has just happened in a directory that a program may be about to watch. */
interface Recent {
  /** The listing that the kernel got. */
  listed?: Watch["files"];
  /** The names that this mount changed. An event for them would make `while inotifywait …; do make; done` run for ever. */
  readonly ownNames: Set<string>;
}

interface Watch {
  readonly dir: Inode;
  path: string;
  /** The files as the watchers know them. Before the first listing, only those that the kernel was shown, without stamps. */
  files: Map<string, WatchedFile>;
  /** Until the first listing: the earliest time at which the program may have begun to watch, by `performance.now()`. */
  sinceMs: number | undefined;
  /** Until then too: see `Recent`. */
  ownNames: ReadonlySet<string> | undefined;
  /** The listing that is arriving. */
  entries: Entry[];
  ended?: { readonly atMs: number; readonly isRefused: boolean };
  /** Set while it is being found out whether the directory was moved or removed, and after a removal. */
  isLost?: boolean;
}

/**
 * Raises inotify events in directories for which the node sends no invalidations, above all those of other nodes. The node is
 * asked to watch a directory only while a program does, so that an idle mount causes no traffic (docs/design/mount.md#inotify).
 */
export class DistantWatches {
  readonly #watches = new Map<number, Watch>();
  readonly #client: WatchClient;
  /** Since the last look, and between the last two. */
  #recent = [new Map<Inode, Recent>(), new Map<Inode, Recent>()];
  #usedAtMs = -Infinity;
  #lookedAtMs = performance.now();
  /** No watch that is still unknown is older than this. Undefined while the mount is not in use. */
  #sinceMs: number | undefined;
  #lookTimer: ReturnType<typeof setTimeout> | undefined;
  #retryTimer: ReturnType<typeof setTimeout> | undefined;
  #isLooking = false;
  #isStopped = false;

  /** `isTopSilent`: the kernel checks no permissions, so it sends no request when a program watches the top of the mount. */
  constructor(readonly fs: FileSystem, readonly replay: Replay, readonly isTopSilent: boolean) {
    this.#client = new WatchClient(fs.server, UNINTERRUPTED.user, (reports) => this.#take(reports));
    fs.cache.onLease = (inode) => this.#used(inode);
    fs.cache.onOwnChange = (dir, name) => {
      this.#used(dir);
      this.#recentIn(dir)?.ownNames.add(name);
    };
    if (isTopSilent) this.#lookIn(IDLE_LOOK_MS);
  }

  /** The kernel needs a file's attributes before it adds a watch. */
  #used(inode: Inode): void {
    const dir = inode.isDirectory ? inode : inode.dentries.at(-1)?.dir;
    if (!dir || !this.fs.cache.isUnwatched(dir) || !looksStored(dir.attr.qid)) return;
    this.#usedAtMs = performance.now();
    if (this.#sinceMs !== undefined) return;
    this.#sinceMs = this.#usedAtMs;
    if (!this.#isLooking) this.#lookIn(FIRST_LOOK_MS);
  }

  /** A program that lists a directory and then watches it must hear of a removal in between. */
  listed(dir: Inode, entries: readonly { name: string; qid: Inode["attr"]["qid"] }[]): void {
    const recent = this.#recentIn(dir);
    if (recent) recent.listed = shownFiles(entries);
  }

  /** Undefined where no new watch can need it. */
  #recentIn(dir: Inode): Recent | undefined {
    if (this.#sinceMs === undefined || !this.#isDistant(dir) || this.#watches.has(dir.id)) return undefined;
    return this.#recent[0].getOrInsertComputed(dir, () => ({ ownNames: new Set() }));
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#lookTimer);
    clearTimeout(this.#retryTimer);
    this.#client.close();
  }

  #isDistant(dir: Inode): boolean {
    return this.fs.cache.watchedSec(dir) === 0 && looksStored(dir.attr.qid);
  }

  #lookIn(ms: number): void {
    clearTimeout(this.#lookTimer);
    if (!this.#isStopped) this.#lookTimer = setTimeout(() => this.#look(), ms).unref();
  }

  async #look(): Promise<void> {
    const startedMs = performance.now();
    this.#isLooking = true;
    try {
      const numbers = await this.replay.watchers.inodes(this.#sinceMs ?? this.#lookedAtMs);
      if (!this.#isStopped) this.#renew(numbers, this.#sinceMs ?? this.#lookedAtMs);
    } catch (thrown) {
      this.replay.log(`Cannot look for inotify watchers: ${reasonOf(thrown)}`);
    }
    this.#isLooking = false;
    this.#lookedAtMs = startedMs;
    const isInUse = this.#usedAtMs + KEPT_MS > startedMs;
    this.#sinceMs = isInUse ? startedMs : undefined;
    this.#recent = [new Map(), isInUse ? this.#recent[0] : new Map()];
    if (isInUse) this.#lookIn(LOOK_MS);
    else if (this.#watches.size > 0 || this.isTopSilent) this.#lookIn(IDLE_LOOK_MS);
  }

  /** Watches exactly the directories that have one of these inode numbers, or a file with one. */
  #renew(numbers: Set<number>, sinceMs: number): void {
    const { inodes, rootPath } = this.fs;
    const wanted = new Set<Inode>();
    for (const number of numbers) {
      for (const inode of inodes.withQid(number)) {
        for (const dir of inode.isDirectory ? [inode] : inode.dentries.map(({ dir }) => dir)) wanted.add(dir);
      }
    }
    for (const [id, watch] of this.#watches) {
      const { dir } = watch;
      if (wanted.has(dir) && inodes.pathOf(dir) !== undefined) continue;
      if (wanted.has(dir)) this.#follow(watch);
      this.#watches.delete(id);
      this.#client.unwatch(id);
    }
    for (const dir of wanted) {
      const below = inodes.pathOf(dir);
      if (below === undefined || !this.#isDistant(dir)) continue;
      const path = rootPath + below || "/";
      const watch = this.#watches.get(dir.id);
      if (watch?.isLost) continue;
      if (watch) {
        const mayAskAgain = this.#sinceMs !== undefined && watch.ended &&
          performance.now() - watch.ended.atMs > REFUSED_MS;
        if (watch.path !== path || mayAskAgain) this.#ask(Object.assign(watch, { path }));
      } else if (this.#watches.size < WATCHES_MAX) {
        const ownNames = new Set(this.#recent.flatMap((recent) => [...recent.get(dir)?.ownNames ?? []]));
        this.#ask({ dir, path, ownNames, files: this.#shownIn(dir, sinceMs), sinceMs, entries: [] });
      }
    }
  }

  #shownIn(dir: Inode, sinceMs: number): Watch["files"] {
    const cached = [...dir.children ?? []].filter(([, child]) => child.cachedUntilMs >= sinceMs);
    const listed = this.#recent[0].get(dir)?.listed ?? this.#recent[1].get(dir)?.listed ?? [];
    return new Map([...listed, ...shownFiles(cached.map(([name, { attr }]) => ({ name, qid: attr.qid })))]);
  }

  #ask(watch: Watch): void {
    watch.ended = undefined;
    this.#watches.set(watch.dir.id, watch);
    this.#client.watch(watch.dir.id, watch.path);
  }

  async #take(reports: readonly WatchReport[]): Promise<void> {
    // The other node watches by path, so a further listing may be that of a new directory.
    await Promise.all(reports.map(async (report) => {
      const watch = this.#watches.get(report.id);
      const isListedAgain = report.kind === "listed" && watch?.sinceMs === undefined;
      const isInDoubt = isListedAgain || report.kind === "ended" && report.isRefused;
      if (watch && isInDoubt && await this.#hasLostPath(watch.dir)) this.#follow(watch);
    }));
    for (const report of reports) {
      const watch = this.#watches.get(report.id);
      if (!watch || watch.isLost) continue;
      if (report.kind === "entry") {
        if (watch.entries.length < NAMES_MAX) watch.entries.push(report);
      } else if (report.kind === "listed") {
        if (watch.sinceMs !== undefined) await this.#skipMountPoints(watch);
        this.#compare(watch);
      } else if (report.kind === "ended") this.#ended(watch, report.isRefused);
      else {
        const { name, found, isNew, isKnown } = report;
        if (!isKnown) this.#raise(watch, name, found, isNew);
        if (!found) watch.files.delete(name);
        else if (watch.files.size < NAMES_MAX) watch.files.set(name, found);
      }
    }
    await this.replay.room();
  }

  /** Finds out where the directory has gone. The watch goes along with a move, and ends with a removal. */
  async #follow(watch: Watch): Promise<void> {
    if (watch.isLost) return;
    const { dir } = watch;
    watch.isLost = true;
    this.#client.unwatch(dir.id);
    this.#ended(watch, true);
    if (!await this.fs.moves.find(dir, UNINTERRUPTED) && await this.#hasLostPath(dir)) {
      return this.replay.removed(dir, watch.path.slice(this.fs.rootPath.length), watch.files);
    }
    watch.isLost = false;
    if (!this.#isLooking) this.#lookIn(LOOK_MS);
  }

  /** False also where the other node does not say. */
  async #hasLostPath(dir: Inode): Promise<boolean> {
    for (const inode of lineOf(dir).reverse()) {
      if (!inode.place) continue;
      const file = await this.#fileAt(inode.place.dir, inode.place.name);
      if (file === undefined) return false;
      if (file !== Number(inode.attr.qid.path)) return true;
    }
    return false;
  }

  /** The qid.path of the file that the mount shows under that name. Undefined if the walk fails for another reason. */
  async #fileAt(dir: Inode, name: string): Promise<number | "missing" | undefined> {
    const { server } = this.fs;
    try {
      return Number(server.qid(await server.walk(dir.node, name, UNINTERRUPTED)).path);
    } catch (thrown) {
      return errnoOf(thrown) === Errno.ENOENT ? "missing" : undefined;
    }
  }

  /** The kernel was shown what a bind puts at a name, and the first listing has what lies below it, or nothing. That is no change. */
  async #skipMountPoints({ dir, files, entries }: Watch): Promise<void> {
    const listed = new Map(entries.map(({ name, found }) => [name, found]));
    const differing = [...files].filter(([name, { file }]) => listed.get(name)?.file !== file);
    await Promise.all(differing.map(async ([name, { file }]) => {
      if (await this.#fileAt(dir, name) !== file) return;
      if (listed.has(name)) files.set(name, listed.get(name)!);
      else files.delete(name);
    }));
  }

  /** Raises the events that were missed before this listing. */
  #compare(watch: Watch): void {
    const { entries, sinceMs } = watch;
    const files = new Map(entries.map(({ name, found }) => [name, found]));
    for (const name of watch.files.keys()) if (!files.has(name)) this.#raise(watch, name, undefined, false);
    const watchedMs = performance.now() - (sinceMs ?? 0) + TICK_MS;
    for (const { name, found, changedMsAgo, bornMsAgo } of entries) {
      const known = watch.files.get(name);
      if (sinceMs === undefined) {
        if (known?.file !== found.file || known.stamp !== found.stamp) this.#raise(watch, name, found, false);
      } else if (known ? known.file !== found.file : bornMsAgo <= watchedMs) {
        this.#raise(watch, name, found, true);
      } else if (changedMsAgo <= watchedMs && !found.isDirectory) {
        watch.files.set(name, found);
        this.#raise(watch, name, found, false);
      }
    }
    watch.files = files;
    watch.entries = [];
    watch.sinceMs = watch.ownNames = undefined;
  }

  #raise(
    { dir, files, ownNames }: Watch,
    name: string,
    found: WatchedFile | undefined,
    isNew: boolean,
  ): void {
    const { cache, moves } = this.fs;
    const known = files.get(name);
    if (!found && !known && !isNew || ownNames?.has(name)) return;
    this.replay.found(dir, name, { known, found, isNew });
    const isSame = found !== undefined && found.file === known?.file;
    const change = {
      ...isSame && { file: found.file },
      dir: dir.attr.qid.path,
      name,
      isNew: !isSame && found !== undefined,
    };
    moves.changed(change);
    cache.invalidate(change);
  }

  #ended(watch: Watch, isRefused: boolean): void {
    watch.entries = [];
    watch.ended = { atMs: performance.now(), isRefused };
    if (isRefused || this.#isStopped) return;
    this.#retryTimer ??= setTimeout(() => {
      this.#retryTimer = undefined;
      for (const one of this.#watches.values()) if (one.ended?.isRefused === false) this.#ask(one);
    }, RETRY_MS).unref();
  }
}

function shownFiles(entries: readonly { name: string; qid: Inode["attr"]["qid"] }[]): Watch["files"] {
  const stored = entries.filter(({ name, qid }) => name !== "." && name !== ".." && looksStored(qid));
  return new Map(stored.map(({ name, qid }) => [
    name,
    { file: Number(qid.path), isDirectory: (qid.type & Qt.DIR) !== 0, stamp: "" },
  ]));
}

import { statSync } from "node:fs";
import type { CallCounter } from "../../../lib/async/blocking_calls.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { chunkIds } from "../../../state/chunks/mod.ts";
import { roomAt } from "../../../state/disk/mod.ts";
import type { NotedPurge } from "../../../state/store/noted_purges.ts";
import { DATABASE } from "../../../state/volume/mod.ts";
import {
  advanceClock,
  ArchiveTable,
  type Base,
  crowdedClockNotice,
  DAY_SEC,
  deletablePoint,
  expiredPoints,
  findRemnants,
  FolderGaps,
  FolderRights,
  hasAllChunks,
  importPoints,
  type NewPoint,
  noteLackingContents,
  recordTree,
  removeHistory,
  ReplicaTree,
} from "../archive/mod.ts";
import { type ArchiveClock, type Head, type Memory, partsOfArchive, type Point } from "../head/mod.ts";
import { Damaged, Objects, OpenVault } from "../objects/mod.ts";
import { adoptPacks } from "./adopt_packs.ts";
import { recoverPoints, UNKNOWN_HOLDER } from "./recover_points.ts";
import type { Pass } from "./uploads.ts";
import type { BackedUpFolder } from "../../folders/mod.ts";

/** On a fuller disk the table stays in memory. */
const FREE_BYTES_MIN = 64 * 1024 * 1024;
const THINNING_SEC = 7 * DAY_SEC;
/** The clock of an unchanged volume is written this often, so that its old points expire too. */
const IDLE_TICK_SEC = DAY_SEC / 2;
const SMALL_PARTS_MAX = 32;
const SMALL_PART_BYTES = 256 * 1024;

export interface ArchiverOptions {
  /** The replica's folder, and a local one for this volume and vault. */
  readonly folder: string;
  readonly work: string;
  /** This node's name, and the key that signs its heads. */
  readonly node: string;
  readonly key: string;
  readonly memory: Memory;
  /** No point expires, and the replica's purges do not apply. */
  readonly onlyAdds?: boolean;
  /** Given if the replica is thin, and so has no large contents in its packs. */
  readonly pass?: Pass;
  readonly folders?: readonly BackedUpFolder[];
  readonly folderCalls?: CallCounter;
  nowMs(): number;
  remember(changes: Partial<Memory>): Promise<void>;
  notice(text: string): Promise<void>;
}

/** Keeps the restore points of a vault during one update. */
export class Archiver implements Disposable {
  readonly #clock: ArchiveClock;
  #thinnedSec: number;
  #chunkKey: Uint8Array | undefined;
  #recorded: Memory["recorded"];
  #purged: Memory["purged"];
  /** The replica's purges that have not reached the archive. */
  #purges: NotedPurge[] = [];
  /** How many more there were before those, which the replica no longer remembers. */
  #forgottenPurges = 0;
  /** The number of this update's first point, and whether it or the point before it is known to lack contents. */
  #firstPoint: number | undefined;
  #lacksContents = false;

  private constructor(
    readonly vault: OpenVault,
    readonly table: ArchiveTable,
    readonly options: ArchiverOptions,
  ) {
    const { clock = { ageSec: 0, writers: [] }, thinnedSec = 0 } = vault.head.archive ?? {};
    this.#clock = advanceClock(clock, options.key, Math.floor(options.nowMs() / 1000));
    this.#thinnedSec = thinnedSec;
    this.#recorded = options.memory.recorded;
    this.#purged = options.memory.purged;
  }

  /** For a head without an archive, it begins an empty one. */
  static async open(vault: OpenVault, options: ArchiverOptions): Promise<Archiver> {
    using undone = new DisposableStack();
    const table = undone.use(openTable(options));
    if (!await table.load(vault.objects, vault.head.archive)) {
      await options.notice(
        "The vault has lost a part of its restore points: lux9 vault history marks them as incomplete",
      );
    }
    const crowded = vault.head.archive && crowdedClockNotice(vault.head.archive.clock, options.key);
    if (crowded) await options.notice(crowded);
    undone.move();
    return new Archiver(vault, table, options);
  }

  /** Takes the states of a vault from before format 3 as restore points. */
  async recover(from: OpenVault = this.vault, into: ArchiveTable = this.table): Promise<void> {
    if (from.head.checkpoint === undefined) return;
    try {
      await using recovered = await recoverPoints(from, into, `${this.options.work}/recover`);
      await recovered.tree.upload(into.contents(), this.vault);
    } catch (thrown) {
      // The update reports the damage, and repairs the vault from the replica.
      if (!(thrown instanceof Damaged)) throw thrown;
    }
  }

  /** Keeps the points of a head that the update does not go on from, and their contents. Returns how many were new. */
  async adopt(other: Head, { isForeign }: { isForeign: boolean }): Promise<number> {
    this.table.verify();
    {
      using tree = new ReplicaTree(this.options.folder);
      this.#chunkKey = tree.chunkKey;
    }
    using theirs = new ArchiveTable();
    try {
      const hasAllPacks = await adoptPacks(this.vault, other, chunkIds(this.#chunkKey));
      // An older copy of the vault never had the later points, and must not list them.
      if (!hasAllPacks && !isForeign) return 0;
      await using from = new OpenVault(new Objects(this.vault.objects.store), other);
      if (other.archive) await theirs.load(from.objects, other.archive);
      else await this.recover(from, theirs);
    } catch (thrown) {
      // A made-up head must not stop the backup for good. Any other failure is tried again.
      if (!isForeign || errnoOf(thrown) !== Errno.EINVAL) throw thrown;
      return 0;
    }
    const lastOfNode = new Map(
      theirs.points().filter(({ snapshot }) => !snapshot).map(({ node, id }) => [node, id]),
    );
    return importPoints(this.table, theirs, ({ node, id }) => ({
      ageSec: this.#clock.ageSec,
      ...isForeign && { isForeign },
      ...isForeign && lastOfNode.get(node) === id && { isKept: true },
    }));
  }

  /**
   * Adds points for the replica's new snapshots and for its present tree. A checkpoint that follows `bringsContents` itself.
   * `earlier` is another state to keep: the one with which a long upload began.
   */
  async record(
    { bringsContents = false, earlier }: {
      bringsContents?: boolean;
      earlier?: { seq: number; timeMs: number };
    } = {},
  ): Promise<void> {
    const { table } = this;
    using tree = new ReplicaTree(this.options.folder);
    const { incarnation } = tree;
    const first = table.nextNumber;
    const states: (Pick<NewPoint, "timeMs" | "snapshot"> & { seq: number })[] = this.#matchSnapshots(tree);
    const snapshots = tree.past.snapshots().map(({ name, sec }) => snapshotKey(name, sec));
    const applied = this.#purged?.incarnation === incarnation ? this.#purged.number : 0;
    this.#purges = this.options.onlyAdds ? [] : tree.purges().filter(({ number }) => number > applied);
    this.#forgottenPurges = this.#purges.length > 0 ? this.#purges[0].number - 1 - applied : 0;
    this.#chunkKey = tree.chunkKey;
    const last = this.#lastRecorded(tree);
    this.#firstPoint ??= first;
    this.#lacksContents ||= table.lastPoint?.gaps?.some(({ kind }) => kind === "contents") === true;
    const { folders = [], folderCalls, onlyAdds, node } = this.options;
    // A guest's folder says nothing about the owner's files.
    using rights = this.#hasRights
      ? new FolderRights(onlyAdds ? [] : folders, tree, table, folderCalls)
      : undefined;
    const gaps = rights && new FolderGaps(folders, tree.growingFiles());
    const touched = rights ? this.#touchedIn(rights) : [];
    // Two replicas may show different trees for a while, as with an open file. They must not store them in turn for ever.
    if (
      states.length === 0 && last && touched.length === 0 &&
      (gaps?.digest === undefined || gaps.digest === this.#recorded!.gaps) && isOrdinary(table.lastPoint) &&
      tree.changedFiles(last.seq, tree.seq).size === 0
    ) {
      this.#recorded = { ...this.#recorded!, snapshots };
      return;
    }
    if (earlier && tree.past.keptUpTo(earlier.seq)?.seq === earlier.seq) states.push(earlier);
    states.sort((a, b) => a.seq - b.seq).push({ seq: tree.seq, timeMs: this.options.nowMs() });
    // After a rewrite, the changes since an earlier point no longer name every path that differs.
    let base = this.#recorded?.generation === table.generation || last?.point === table.lastPoint?.number
      ? last
      : undefined;
    const known = gaps && { hasRights: true, gaps: gaps.all.length > 0 ? gaps.all : undefined };
    // `touched` may be the whole tree. Later states need it again only if the first can keep rights that a folder has changed since.
    const revisitsTouched = folders.length > 0 && table.lastPoint !== undefined;
    for (const [i, { seq, ...facts }] of states.entries()) {
      const isPresent = i === states.length - 1;
      // The time of a snapshot has no fraction.
      rights?.begin(isPresent ? Infinity : facts.timeMs + 1000);
      recordTree(table, tree, seq, base, rights, i === 0 || revisitsTouched ? touched : []);
      const previous = table.lastPoint;
      if (
        table.hasChanges || facts.snapshot || !isOrdinary(previous) ||
        isPresent && gaps?.needPointAfter(previous!, node)
      ) {
        table.addPoint({ ...facts, ...known, node, ageSec: this.#clock.ageSec });
      }
      base = { seq, point: table.nextNumber - 1 };
    }
    if (!bringsContents && !await tree.upload(table.contents(first), this.vault, this.options.pass)) {
      this.#lacksContents = true;
    }
    this.#recorded = {
      incarnation,
      seq: tree.seq,
      seqSec: tree.timeAt(tree.seq),
      generation: table.generation,
      point: table.lastPoint!.id,
      snapshots,
      cursors: rights?.folders.map((folder) => folder.rights!.cursor),
      gaps: gaps?.digest,
    };
  }

  /** Marks the points after this node's last one as untrusted. Returns the last of them, which never expires, as no replica here has it. */
  distrustLaterPoints(): Point | undefined {
    const points = this.table.points();
    let own = points.findLastIndex(({ id }) => id === this.#recorded?.point);
    // The memory may be that of another disk. Names are a weaker sign, since two machines can have the same one.
    if (own < 0) own = points.slice(0, -1).findLastIndex(({ node }) => node === this.options.node);
    for (const point of points.slice(own < 0 ? -1 : own + 1)) {
      this.table.putPoint({ ...point, isForeign: true, ...point === points.at(-1) && { isKept: true } });
    }
    return points.at(-1);
  }

  /** Whether the archive needs a new head. */
  get isChanged(): boolean {
    const written = this.vault.head.archive?.clock.writers.find(({ key }) => key === this.options.key);
    const isTickDue = Math.abs(this.options.nowMs() / 1000 - (written?.timeSec ?? 0)) > IDLE_TICK_SEC;
    return this.table.isChanged || isTickDue && this.#expired(Infinity).size > 0;
  }

  /** Whether a checkpoint would free something. */
  get isRemovalDue(): boolean {
    return this.#purges.length > 0 ||
      this.#clock.ageSec - this.#thinnedSec >= THINNING_SEC && this.#expired().size > 0;
  }

  /** Call it before `removeExpired`, after which the purges count as done. A first backup has no versions from before them. */
  async reportForgottenPurges(): Promise<void> {
    if (this.#forgottenPurges === 0 || this.vault.head.checkpoint === undefined) return;
    const remembered = this.#purges.length;
    await this.options.notice(
      `The vault has missed ${
        this.#forgottenPurges + remembered
      } purges, and the node remembers only the last ${remembered}. ` +
        "Older restore points may still have the other purged files: list the points with lux9 vault history, " +
        "and delete them with lux9 vault prune --point",
    );
  }

  /**
   * Removes the expired points, those with these ids, and the purged versions. The last complete version of an existing file
   * does not expire. Call it after `record`, and before a checkpoint.
   */
  async removeExpired(ids: readonly string[] = []): Promise<void> {
    const { table, vault: { head, objects } } = this;
    const points = table.points();
    // The check protects earlier versions. A first backup has none, and has only just made its rows.
    if (head.archive || points.length > 1) table.verify();
    const named = new Set(ids.map((id) => deletablePoint(id, points, this.#recorded!.incarnation).number));
    const removed = this.#expired().union(named);
    const stored = await this.vault.chunks();
    using tree = new ReplicaTree(this.options.folder);
    const remnants = await findRemnants(
      table.changes(),
      points.filter(({ number }) => !named.has(number)),
      removed,
      (content) => hasAllChunks(stored, content, (id) => tree.chunk(id)),
    );
    const parts = partsOfArchive(head.archive);
    const isUntidy = parts.some((ref) => objects.isWeak(ref)) ||
      parts.filter(({ bytes, zstd }) => !zstd && bytes < SMALL_PART_BYTES).length > SMALL_PARTS_MAX;
    if (removed.size > 0 || this.#purges.length > 0 || isUntidy) {
      removeHistory(table, removed, this.#purges, remnants);
    }
    if (this.#recorded?.point === table.lastPoint!.id) {
      this.#recorded = { ...this.#recorded, generation: table.generation };
    }
    const purge = this.#purges.splice(0).at(-1);
    if (purge) this.#purged = { incarnation: this.#recorded!.incarnation, number: purge.number };
    this.#thinnedSec = this.#clock.ageSec;
  }

  /** Gives up the snapshots of a replica that the owner has declared gone, by the first digits of its incarnation. */
  forgetHolder(digits: string): void {
    for (const point of this.table.snapshots()) {
      const holders = point.snapshot!.holders.filter((holder) => !holder.startsWith(digits));
      if (holders.length < point.snapshot!.holders.length) {
        this.table.putPoint({ ...point, snapshot: { ...point.snapshot!, holders } });
      }
    }
  }

  /** Writes the next head, with the archive as it is now. */
  async commit(changes: Partial<Head>): Promise<void> {
    if (this.#hasRights && (this.#lacksContents || (changes.lacking ?? this.vault.head.lacking).length > 0)) {
      const stored = await this.vault.chunks();
      using tree = new ReplicaTree(this.options.folder);
      noteLackingContents(this.table, this.#firstPoint!, (content) => tree.isLackingIn(stored, content));
    }
    const archive = {
      ...await this.table.save(this.vault.objects),
      chunkKey: this.#chunkKey!.toHex(),
      clock: this.#clock,
      thinnedSec: this.#thinnedSec,
    };
    await this.vault.commit({ ...changes, archive });
    this.table.committed(archive);
    await this.remember();
  }

  /** Call only while the head in force has all recorded points. */
  remember(): Promise<void> {
    return this.options.remember({ recorded: this.#recorded, purged: this.#purged });
  }

  [Symbol.dispose](): void {
    this.table[Symbol.dispose]();
  }

  get #hasRights(): boolean {
    return this.vault.head.format >= 4;
  }

  /** The paths whose rights may have changed since this node's last point. */
  #touchedIn({ folders }: FolderRights): { path: string; isDeep: boolean }[] {
    const cursors = this.#recorded?.cursors;
    // The first point after a conversion must mark the files of a missing folder too.
    if (cursors === undefined) return [{ path: "", isDeep: true }];
    return folders.flatMap(({ rights }) => {
      const { cursor, changed } = rights!;
      return cursors.some(({ epoch, serial }) => epoch === cursor.epoch && serial === cursor.serial)
        ? []
        : changed;
    });
  }

  #expired(ageSec: number = this.#clock.ageSec): Set<number> {
    if (this.options.onlyAdds) return new Set();
    return expiredPoints(this.table.points(), this.vault.head.retention!, ageSec);
  }

  /** This node's last point. Undefined if that is gone, or the replica was put back to an earlier state. */
  #lastRecorded(tree: ReplicaTree): Base | undefined {
    const recorded = this.#recorded;
    if (recorded?.incarnation !== tree.incarnation || recorded.seq > tree.seq) return undefined;
    const point = this.table.pointNamed(recorded.point);
    return point && !point.isIncomplete && tree.timeAt(recorded.seq) === recorded.seqSec
      ? { seq: recorded.seq, point: point.number }
      : undefined;
  }

  /** Notes which stored snapshots the replica holds, and returns those that are not stored yet. */
  #matchSnapshots(tree: ReplicaTree): (Pick<NewPoint, "timeMs" | "snapshot"> & { seq: number })[] {
    const own = new Map(tree.past.snapshots().map((row) => [snapshotKey(row.name, row.sec), row]));
    const isSameReplica = this.#recorded?.incarnation === tree.incarnation && this.#recorded.seq <= tree.seq;
    const earlier = new Set(isSameReplica ? this.#recorded!.snapshots : []);
    for (const point of this.table.snapshots()) {
      if (point.isForeign || point.isIncomplete) continue;
      const { name, holders } = point.snapshot!;
      const key = snapshotKey(name, point.timeMs / 1000);
      const isHeld = own.get(key)?.seq === point.snapshot!.seq && own.delete(key);
      if (isHeld === holders.includes(tree.incarnation) || !isHeld && !earlier.has(key)) continue;
      const others = holders.filter((holder) => holder !== tree.incarnation && holder !== UNKNOWN_HOLDER);
      const snapshot = { ...point.snapshot!, holders: isHeld ? [...others, tree.incarnation] : others };
      this.table.putPoint({ ...point, snapshot });
    }
    return Array.from(own.values(), ({ seq, sec, name }) => ({
      seq,
      timeMs: sec * 1000,
      snapshot: { name, seq, holders: [tree.incarnation] },
    }));
  }
}

function snapshotKey(name: string, sec: number): string {
  return `${sec} ${name}`;
}

function isOrdinary(point: Point | undefined): boolean {
  return point !== undefined && !point.snapshot && !point.isForeign && !point.isIncomplete;
}

/** A full disk or a damaged file must not stop the backup. */
function openTable({ folder, work }: ArchiverOptions): ArchiveTable {
  try {
    const hasRoom = roomAt(folder).free >= FREE_BYTES_MIN + statSync(`${folder}/${DATABASE}`).size;
    return new ArchiveTable(hasRoom ? work : undefined);
  } catch {
    ArchiveTable.remove(work);
    return new ArchiveTable();
  }
}

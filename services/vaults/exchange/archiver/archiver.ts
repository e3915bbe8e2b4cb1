import {
  advanceClock,
  type ArchiveTable,
  crowdedClockNotice,
  DAY_SEC,
  deletablePoint,
  expiredPoints,
  ReplicaTree,
} from "../../archive/mod.ts";
import type { ArchiveClock, Head, Point } from "../../head/mod.ts";
import type { OpenVault } from "../../objects/mod.ts";
import { openTable } from "./open_table.ts";
import type { ArchiverOptions } from "./options.ts";
import { adoptPoints, recoverStates } from "./other_points.ts";
import { PendingPurges } from "./pending_purges.ts";
import { PointRecorder, type RecordOptions } from "./point_recorder.ts";
import { removePoints } from "./remove_points.ts";
import { removeHolder } from "./snapshot_holders.ts";

/** Expired points cause a checkpoint at most this often. */
const THINNING_SEC = 7 * DAY_SEC;
/** The clock of an unchanged volume is written this often, so that its old points expire too. */
const IDLE_TICK_SEC = DAY_SEC / 2;

/**
 * Keeps a vault's *archive*, its restore points, during one update of the backup. docs/design/vaults.md#restore-points has the
 * design. An update takes these steps:
 *
 * 1. `open` loads the archive into a local table.
 * 2. `recover` and `adopt` save points from outside that archive, in the rare case that there are any.
 * 3. `record` adds points for the replica's new states.
 * 4. Before a checkpoint, `removeExpired` deletes the points and versions that are no longer wanted.
 * 5. `commit` stores the table under a new head. Until then no point in the vault has changed, so a failed update loses none.
 */
export class Archiver implements Disposable {
  /** Points age by this clock of the archive's own, so that one node's wrong time cannot expire them. */
  readonly #clock: ArchiveClock;
  /** The reading of that clock when expired points were last removed. */
  #thinnedSec: number;
  /** The replica's key for the ids of chunks. The archive stores it, so that a restore needs no replica. */
  #chunkKey: Uint8Array | undefined;
  readonly #recorder: PointRecorder;
  readonly #purges: PendingPurges;

  private constructor(
    readonly vault: OpenVault,
    readonly table: ArchiveTable,
    readonly options: ArchiverOptions,
  ) {
    const { clock = { ageSec: 0, writers: [] }, thinnedSec = 0 } = vault.head.archive ?? {};
    this.#clock = advanceClock(clock, options.key, Math.floor(options.nowMs() / 1000));
    this.#thinnedSec = thinnedSec;
    this.#recorder = new PointRecorder(vault, table, options, this.#clock.ageSec);
    this.#purges = new PendingPurges(options.memory.purged);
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

  /** Makes restore points of the states in a vault whose stored format had no archive. */
  recover(): Promise<void> {
    const { vault, table, options: { work } } = this;
    return recoverStates(vault, { vault, table, work });
  }

  /** Keeps the points of a head that the update does not continue, and their contents. Returns how many were new. */
  async adopt(other: Head, { isForeign }: { isForeign: boolean }): Promise<number> {
    const { vault, table, options: { folder, work } } = this;
    table.verify();
    const chunkKey = this.#chunkKey = chunkKeyOf(folder);
    return await adoptPoints(
      other,
      { vault, table, work },
      { isForeign, chunkKey, ageSec: this.#clock.ageSec },
    );
  }

  /** Adds points for the replica's new snapshots and for its present tree, and finds its new purges. */
  async record(options: RecordOptions = {}): Promise<void> {
    using tree = new ReplicaTree(this.options.folder);
    this.#chunkKey = tree.chunkKey;
    if (!this.options.onlyAdds) this.#purges.read(tree);
    await this.#recorder.record(tree, options);
  }

  /** Marks the points after this node's last one as untrusted. Returns the last of them, which never expires, as no replica here has it. */
  distrustLaterPoints(): Point | undefined {
    const points = this.table.points();
    const last = points.at(-1);
    let own = points.findLastIndex(({ id }) => id === this.#recorder.recorded?.point);
    // The memory may be that of another disk. Names are a weaker sign, since two machines can have the same one.
    if (own < 0) own = points.slice(0, -1).findLastIndex(({ node }) => node === this.options.node);
    const later = own < 0 ? points.slice(-1) : points.slice(own + 1);
    for (const point of later) {
      this.table.putPoint({ ...point, isForeign: true, ...point === last && { isKept: true } });
    }
    return last;
  }

  /** Gives up the snapshots of a replica that the owner has declared gone, by the first digits of its incarnation. */
  forgetHolder(digits: string): void {
    removeHolder(this.table, digits);
  }

  /** Whether the archive needs a new head: the table has changed, or the clock must advance for points that can expire. */
  get isChanged(): boolean {
    const written = this.vault.head.archive?.clock.writers.find(({ key }) => key === this.options.key);
    const isTickDue = Math.abs(this.options.nowMs() / 1000 - (written?.timeSec ?? 0)) > IDLE_TICK_SEC;
    return this.table.isChanged || isTickDue && this.#expiredAt(Infinity).size > 0;
  }

  /** Whether a checkpoint would free something. */
  get isRemovalDue(): boolean {
    if (this.#purges.all.length > 0) return true;
    const { ageSec } = this.#clock;
    return ageSec - this.#thinnedSec >= THINNING_SEC && this.#expiredAt(ageSec).size > 0;
  }

  /** Call it before `removeExpired`, after which the purges count as done. */
  async reportForgottenPurges(): Promise<void> {
    const notice = this.#purges.forgottenNotice;
    // A first backup has no versions from before the purges.
    if (notice !== undefined && this.vault.head.checkpoint !== undefined) await this.options.notice(notice);
  }

  /** Removes the expired points, those with these ids, and the purged versions. Call it after `record`, and before a checkpoint. */
  async removeExpired(ids: readonly string[] = []): Promise<void> {
    const { vault, table } = this;
    const { incarnation } = this.#recorder.recorded!;
    const points = table.points();
    // The check protects earlier versions. A first backup has none, and has only just made its rows.
    if (vault.head.archive || points.length > 1) table.verify();
    await removePoints(vault, table, this.options.folder, {
      named: new Set(ids.map((id) => deletablePoint(id, points, incarnation).number)),
      expired: this.#expiredAt(this.#clock.ageSec),
      purges: this.#purges.all,
    });
    this.#recorder.noteRewrite();
    this.#purges.markApplied(incarnation);
    this.#thinnedSec = this.#clock.ageSec;
  }

  /** Writes the next head, with the archive as it is now. */
  async commit(changes: Partial<Head>): Promise<void> {
    await this.#recorder.markLackingContents(changes.lacking ?? this.vault.head.lacking);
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

  /** Saves on this node where the next update starts. Call only while the head in force has all recorded points. */
  remember(): Promise<void> {
    return this.options.remember({ recorded: this.#recorder.recorded, purged: this.#purges.lastApplied });
  }

  [Symbol.dispose](): void {
    this.table[Symbol.dispose]();
  }

  /** The numbers of the points that have expired when the archive's clock reads `ageSec`. */
  #expiredAt(ageSec: number): Set<number> {
    if (this.options.onlyAdds) return new Set();
    return expiredPoints(this.table.points(), this.vault.head.retention!, ageSec);
  }
}

function chunkKeyOf(folder: string): Uint8Array {
  using tree = new ReplicaTree(folder);
  return tree.chunkKey;
}

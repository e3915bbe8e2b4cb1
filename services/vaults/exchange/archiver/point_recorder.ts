import {
  type ArchiveTable,
  type Base,
  FolderGaps,
  FolderRights,
  noteLackingContents,
  recordTree,
  ReplicaTree,
} from "../../archive/mod.ts";
import type { Head, Memory, Point } from "../../head/mod.ts";
import type { OpenVault } from "../../objects/mod.ts";
import type { ArchiverOptions } from "./options.ts";
import { type ReplicaState, snapshotKeys, updateHolders } from "./snapshot_holders.ts";

export interface RecordOptions {
  /** A checkpoint follows, and uploads the contents itself. */
  readonly bringsContents?: boolean;
  /** Another state to keep: the one with which a long upload began. */
  readonly earlier?: Pick<ReplicaState, "seq" | "timeMs">;
}

/** What this node's synced folders add to a point, beyond the volume's files. */
interface FolderFacts {
  /** The files' owners and ACLs, which a volume does not store. */
  readonly rights: FolderRights;
  /** The files that are missing from the volume. */
  readonly gaps: FolderGaps;
  /** The paths whose rights may have changed since this node's last point. */
  readonly touched: { path: string; isDeep: boolean }[];
}

/**
 * Turns states of the replica into restore points: one for each new snapshot, and one for the present tree.
 *
 * Comparing whole trees would be slow. So the node remembers which point equals which of its transactions, and the next
 * update compares only the paths that have changed since. If that memory is in doubt, it compares everything.
 */
export class PointRecorder {
  #recorded: Memory["recorded"];
  /** The number of this update's first point. */
  #firstPoint: number | undefined;
  /** Whether a point of this update, or the one before them, is known to lack contents. */
  #lacksContents = false;

  /** `ageSec` is the archive's clock during this update. */
  constructor(
    readonly vault: OpenVault,
    readonly table: ArchiveTable,
    readonly options: ArchiverOptions,
    readonly ageSec: number,
  ) {
    this.#recorded = options.memory.recorded;
  }

  /** This node's last point, and the state of the replica that it equals. */
  get recorded(): Memory["recorded"] {
    return this.#recorded;
  }

  async record(tree: ReplicaTree, { bringsContents = false, earlier }: RecordOptions): Promise<void> {
    const { table } = this;
    const { folders = [], folderCalls, onlyAdds, pass } = this.options;
    const firstPoint = table.nextNumber;
    const states = updateHolders(table, tree, this.#recorded);
    const snapshots = snapshotKeys(tree);
    const last = this.#lastRecorded(tree);
    this.#firstPoint ??= firstPoint;
    this.#lacksContents ||= table.lastPoint?.gaps?.some(({ kind }) => kind === "contents") === true;

    // A guest's folder says nothing about the owner's files.
    using rights = this.#storesFolderFacts
      ? new FolderRights(onlyAdds ? [] : folders, tree, table, folderCalls)
      : undefined;
    const facts = rights && {
      rights,
      gaps: new FolderGaps(folders, tree.growingFiles()),
      touched: this.#touchedIn(rights),
    };
    if (states.length === 0 && last && this.#isUnchangedSince(last, tree, facts)) {
      this.#recorded = { ...this.#recorded!, snapshots };
      return;
    }

    if (earlier && tree.past.keptUpTo(earlier.seq)?.seq === earlier.seq) states.push(earlier);
    states.sort((a, b) => a.seq - b.seq);
    states.push({ seq: tree.seq, timeMs: this.options.nowMs() });
    this.#addPoints(tree, states, this.#baseAt(last), facts);
    if (!bringsContents) {
      const hasAll = await tree.upload(table.contents(firstPoint), this.vault, pass);
      if (!hasAll) this.#lacksContents = true;
    }
    this.#recorded = {
      incarnation: tree.incarnation,
      seq: tree.seq,
      seqSec: tree.timeAt(tree.seq),
      generation: table.generation,
      point: table.lastPoint!.id,
      snapshots,
      cursors: rights?.folders.map((folder) => folder.rights!.cursor),
      gaps: facts?.gaps.digest,
    };
  }

  /** Call after the table may have been rewritten. If this node's point is still the last one, it stays a base for the next. */
  noteRewrite(): void {
    if (this.#recorded?.point === this.table.lastPoint!.id) {
      this.#recorded = { ...this.#recorded, generation: this.table.generation };
    }
  }

  /**
   * Lists in the new points the files whose contents the vault lacks, so that no point looks more complete than it is.
   * `lacking` is that field of the next head.
   */
  async markLackingContents(lacking: Head["lacking"]): Promise<void> {
    const mayLack = this.#lacksContents || lacking.length > 0;
    if (!this.#storesFolderFacts || !mayLack) return;
    const stored = await this.vault.chunks();
    using tree = new ReplicaTree(this.options.folder);
    noteLackingContents(this.table, this.#firstPoint!, (content) => tree.isLackingIn(stored, content));
  }

  /** The points of earlier stored formats have no fields for rights and gaps. */
  get #storesFolderFacts(): boolean {
    return this.vault.head.format >= 4;
  }

  /** This node's last point. Undefined if that is gone, or the replica was put back to an earlier state. */
  #lastRecorded(tree: ReplicaTree): Base | undefined {
    const recorded = this.#recorded;
    if (recorded?.incarnation !== tree.incarnation || recorded.seq > tree.seq) return undefined;
    const point = this.table.pointNamed(recorded.point);
    if (!point || point.isIncomplete || tree.timeAt(recorded.seq) !== recorded.seqSec) return undefined;
    return { seq: recorded.seq, point: point.number };
  }

  /**
   * Whether there is nothing new since this node's own last point. The archive's last point may be another node's, and may
   * differ: two replicas can show different trees for a while, as with an open file. They must not store them in turn for ever.
   */
  #isUnchangedSince(last: Base, tree: ReplicaTree, facts: FolderFacts | undefined): boolean {
    if (facts && facts.touched.length > 0) return false;
    const gapsDigest = facts?.gaps.digest;
    if (gapsDigest !== undefined && gapsDigest !== this.#recorded!.gaps) return false;
    return isOrdinary(this.table.lastPoint) && tree.changedFiles(last.seq, tree.seq).size === 0;
  }

  /** `last`, if it is safe to compare only the changes since. After a rewrite, those no longer name every path that differs. */
  #baseAt(last: Base | undefined): Base | undefined {
    const isRewritten = this.#recorded?.generation !== this.table.generation;
    const isLastPoint = last?.point === this.table.lastPoint?.number;
    return !isRewritten || isLastPoint ? last : undefined;
  }

  /** Adds a point for each state that needs one. `states` are in order, and end with the present tree. */
  #addPoints(
    tree: ReplicaTree,
    states: readonly ReplicaState[],
    base: Base | undefined,
    facts: FolderFacts | undefined,
  ): void {
    const { table, ageSec } = this;
    const { folders = [], node } = this.options;
    const { rights, gaps, touched = [] } = facts ?? {};
    const folderFields = gaps && { hasRights: true, gaps: gaps.all.length > 0 ? gaps.all : undefined };
    // `touched` may be the whole tree. Later states need it again only if the first can keep rights that a folder has changed since.
    const revisitsTouched = folders.length > 0 && table.lastPoint !== undefined;
    for (const [i, { seq, ...stateFields }] of states.entries()) {
      const isPresent = i === states.length - 1;
      // The time of a snapshot has no fraction.
      rights?.begin(isPresent ? Infinity : stateFields.timeMs + 1000);
      recordTree(table, tree, seq, base, rights, i === 0 || revisitsTouched ? touched : []);
      const previous = table.lastPoint;
      const needsPoint = table.hasChanges || stateFields.snapshot || !isOrdinary(previous) ||
        isPresent && gaps?.needPointAfter(previous!, node);
      if (needsPoint) table.addPoint({ ...stateFields, ...folderFields, node, ageSec });
      base = { seq, point: table.nextNumber - 1 };
    }
  }

  #touchedIn({ folders }: FolderRights): FolderFacts["touched"] {
    const cursors = this.#recorded?.cursors;
    // The first point after a conversion must mark the files of a missing folder too.
    if (cursors === undefined) return [{ path: "", isDeep: true }];
    return folders.flatMap(({ rights }) => {
      const { cursor, changed } = rights!;
      const isRecorded = cursors.some(({ epoch, serial }) =>
        epoch === cursor.epoch && serial === cursor.serial
      );
      return isRecorded ? [] : changed;
    });
  }
}

/** Whether the point can stand for the present tree. A snapshot can be removed, and the other two kinds cannot be relied on. */
function isOrdinary(point: Point | undefined): boolean {
  return point !== undefined && !point.snapshot && !point.isForeign && !point.isIncomplete;
}

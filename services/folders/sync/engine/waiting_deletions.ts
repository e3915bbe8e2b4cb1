import type { BaseIndex } from "../bases/base_index.ts";
import { noteMassDeletion } from "../bases/mass_deletion.ts";
import type { TreeCalls } from "../tree/tree_side.ts";
import type { Backlog, Deletion } from "../pending/backlog.ts";
import { DeletionGuard } from "../pending/deletion_guard.ts";

/** Deletions wait until no more come, for this long. */
const DELETION_MS = 300;
const DELETION_MS_MAX = 5000;
/** A lock knows only its latest files, so a larger deletion is not looked up. */
const LOCKED_FILES_MAX = 2000;
const SIDES = ["folder", "tree"] as const;

type Side = typeof SIDES[number];

/** Decides when the deletions in a folder's backlog are made, and holds a large one until the user confirms it. */
export class WaitingDeletions {
  /** How many files wait for confirmation on each side. */
  readonly held: Record<Side, number> = { folder: 0, tree: 0 };
  /** When the next deletion is due that is not held. */
  dueMs = Infinity;
  /** Sticks from one image cannot be told apart, so all deletions are held that are found when a stick appears. */
  mayBeClone = false;
  readonly #guards = { folder: new DeletionGuard(), tree: new DeletionGuard() };
  readonly #backlog: Backlog;
  readonly #tree: TreeCalls;
  readonly #isBackup: boolean;

  constructor(backlog: Backlog, tree: TreeCalls, isBackup: boolean) {
    this.#backlog = backlog;
    this.#tree = tree;
    this.#isBackup = isBackup;
  }

  /** The first side on which deletions are held. */
  get heldSide(): Side | undefined {
    return SIDES.find((side) => this.held[side] > 0);
  }

  heldPaths(): string[] {
    return SIDES.filter((side) => this.held[side] > 0).flatMap((side) =>
      [...this.#backlog.deletions(side)].flatMap(([path, { isRoutine }]) => isRoutine ? [] : [path])
    );
  }

  /** Lets the deletions go that were `held` when the user confirmed, and tells the other nodes. */
  async confirm(index: BaseIndex, held: Readonly<Record<Side, number>>): Promise<void> {
    for (const side of SIDES) if (held[side] > 0) this.#guards[side].allow(held[side], performance.now());
    this.dueMs = 0;
    if (held.tree === 0) return;
    this.mayBeClone = false;
    await this.#learnConfirmed(index);
    const count = Number(index.meta("confirmed")) + held.tree;
    // Without it, as on a full disk, the other nodes ask too.
    await this.#tree.setConfirmed(count).then(() => index.setMeta("confirmed", String(count)), () => {});
  }

  /** Schedules the deletions that a deleting pass has left or found. */
  afterPass(): void {
    if (this.#backlog.pathsOf("deletion").length > 0) this.dueMs = performance.now() + DELETION_MS;
  }

  /**
   * Returns the deletions that may be made now. Notes those that are held, and when the others are due. `isAccepted` says that
   * the user has already accepted the deletions in the tree, when the folder continued a backup.
   */
  async takeDue(index: BaseIndex, isAccepted: () => boolean): Promise<Map<string, Deletion>> {
    const due = new Map<string, Deletion>();
    this.dueMs = Infinity;
    for (const side of SIDES) {
      const waiting = this.#backlog.deletions(side);
      if (side === "tree" && waiting.values().every(({ isRoutine, files }) => isRoutine || files === 0)) {
        this.mayBeClone = false;
      }
      if (waiting.size === 0) {
        this.held[side] = 0;
        continue;
      }
      if (side === "folder") await this.#learnConfirmed(index);
      const isDecided = side === "tree" && isAccepted();
      // The earlier restore points keep the files that a backup folder has lost.
      const neverHolds = side === "tree" && this.#isBackup &&
        (await this.#tree.coverage()).isBackedUp;
      const all = [...waiting];
      const files = all.reduce((sum, [, item]) => sum + (item.isRoutine ? 0 : item.files), 0);
      const nowMs = performance.now();
      const total = index.totals().files;
      if (!isDecided && !neverHolds && dueMsOf(all) <= nowMs) {
        await this.#allowLocked(index, side, all, files);
      }
      const isLarge = !isDecided && this.#guards[side].holds(files, total, nowMs);
      const isDoubtful = isLarge || side === "tree" && this.mayBeClone && !isDecided;
      const isHeld = isDoubtful && !neverHolds &&
        (this.held[side] > 0 || dueMsOf(all) <= nowMs);
      this.held[side] = isHeld ? files : 0;
      const passing = isHeld ? all.filter(([, item]) => item.isRoutine) : all;
      const dueMs = dueMsOf(passing);
      if (dueMs > nowMs) this.dueMs = Math.min(this.dueMs, dueMs);
      else {
        if (isLarge && neverHolds) noteMassDeletion(index, files, total, Date.now());
        if (!isHeld && !isDecided) this.#guards[side].passed(files, total, nowMs);
        for (const [path, item] of passing) due.set(path, item);
      }
    }
    return due;
  }

  /** Commands that take turns under a lock may remove each other's files, as in a spool directory. Other files count as ever. */
  async #allowLocked(
    index: BaseIndex,
    side: Side,
    deletions: readonly (readonly [string, Deletion])[],
    files: number,
  ): Promise<void> {
    const isLarge = (count: number) =>
      this.#guards[side].holds(count, index.totals().files, performance.now());
    if (files > LOCKED_FILES_MAX || this.mayBeClone || !isLarge(files)) return;
    const paths = deletions.flatMap(([path, { isRoutine }]) => {
      if (isRoutine) return [];
      return index.get(path)?.kind === "directory" ? index.filePathsBelow(path) : [path];
    });
    const locked = await this.#tree.lockedFiles(side, paths);
    if (locked > 0 && !isLarge(files - locked)) {
      await this.confirm(index, { folder: 0, tree: 0, [side]: locked });
    }
  }

  /** A deletion that was confirmed on another node needs no second confirmation here. */
  async #learnConfirmed(index: BaseIndex): Promise<void> {
    const known = Number(index.meta("confirmed"));
    const count = await this.#tree.confirmed();
    if (count > known) this.#guards.folder.allow(count - known, performance.now());
    index.setMeta("confirmed", String(count));
  }
}

function dueMsOf(deletions: readonly (readonly [string, Deletion])[]): number {
  let firstMs = Infinity;
  let lastMs = -Infinity;
  for (const [, { sinceMs }] of deletions) {
    [firstMs, lastMs] = [Math.min(firstMs, sinceMs), Math.max(lastMs, sinceMs)];
  }
  return Math.min(lastMs + DELETION_MS, firstMs + DELETION_MS_MAX);
}

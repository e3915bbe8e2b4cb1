import { type Conflict, conflictsBelow } from "../conflicts.ts";
import { DROPPING_SAVES_MAX } from "../dropped_values.ts";
import type { Backend, Change, Library } from "../engine.ts";
import { noteOf } from "../note.ts";
import { ROOT } from "../values.ts";
import { type Contest, editOf } from "./contests.ts";
import { examineFork, type Findings } from "./examine_fork.ts";
import { forksOf } from "./forks.ts";
import { type Operation, operationsOf } from "./operations.ts";
import { undoneRemoval } from "./undone_removal.ts";

/** The findings of all history before a joint. */
interface Checkpoint {
  readonly joint: string;
  readonly findings: readonly Findings[];
}

const CHECKPOINTS_MAX = 8;

/**
 * Lists the conflicts of one loaded document. They follow from its history alone, so all nodes list the same ones, whichever
 * node or application merged the changes.
 */
export class ConflictFinder {
  /** The newest saves that have removed typed values, oldest first. They are collected here because `find` reads every note. */
  droppingSaves: readonly Change[] = [];
  #checkpoints: Checkpoint[] = [];
  /** The operations of the open fork, which is examined again after each change. */
  readonly #decoded = new Map<string, Operation[]>();
  readonly #resolved = new Set<string>();
  readonly #removals = new Set<string>();
  readonly #undoneRemovals = new Map<string, Conflict>();
  /** By the id of a mixed text: the saves whose whole texts have replaced it. */
  readonly #repairs = new Map<string, Set<string>>();
  /** The saves that version 0.4.0 stored, and whether `#overwrittenByOldSaves` covers them. */
  readonly #oldSaves = new Map<string, boolean>();
  readonly #overwrittenByOldSaves = new Set<string>();

  /** Returns the oldest first. The caller may pause at each yield, but the document must not change meanwhile. */
  *find(doc: Backend, library: Library): Generator<void, Conflict[]> {
    const findings = yield* this.#examine(doc, library);
    const survivors = new Set(findings.flatMap((one) => one.survivors));
    // A later fork has the later state of a losing value.
    const contests = new Map(
      findings.flatMap((one) => [...Map.groupBy(one.contests, ({ conflict }) => editOf(conflict))]),
    );
    const mayHaveLosers = survivors.size > 0 || findings.some((one) => one.isContested);
    // A contest that the document still has is listed with its present path and value.
    const present = mayHaveLosers ? [...conflictsBelow(doc, ["map", ROOT], [], survivors)] : [];
    for (const one of present) contests.delete(editOf(one));
    const past = [...contests.values()].flat().filter(({ conflict }) => !this.#resolved.has(conflict.id));
    const all = [
      ...yield* this.#withoutEndedByOldSaves(doc, library, past),
      ...present,
      ...findings.flatMap((one) => one.conflicts),
      ...this.#undoneRemovals.values(),
      ...[undoneRemoval(doc, doc.getHeads(), this.#removals, false) ?? []].flat(),
    ].sort((a, b) => `${a.path} ${a.id}` < `${b.path} ${b.id}` ? -1 : 1);
    return [...new Map(all.map((one) => [one.id, one])).values()].filter(({ id }) => !this.#resolved.has(id))
      .sort((a, b) => a.counter - b.counter);
  }

  *#examine(doc: Backend, library: Library): Generator<void, Findings[]> {
    const start = this.#checkpoints.at(-1);
    const changes = doc.getChangesMeta(start ? [start.joint] : []);
    yield;
    const split = forksOf(changes, start?.joint);
    if (!split) {
      this.#checkpoints.pop();
      return yield* this.#examine(doc, library);
    }
    for (const change of changes) this.#readNote(change);
    for (const { deps, message } of this.#removals.size > 0 ? changes : []) {
      const undone = undoneRemoval(doc, deps, this.#removals, !noteOf({ message }));
      if (undone) this.#undoneRemovals.set(undone.id, undone);
    }
    const joined = [...start?.findings ?? []];
    const open: Findings[] = [];
    for (const fork of split.forks) {
      const operations = yield* operationsOf(doc, library, fork.changes, this.#decoded);
      (fork.isJoined ? joined : open).push(yield* examineFork(doc, fork, operations, this.#repairs));
      if (fork.isJoined) { for (const { hash } of fork.changes) this.#decoded.delete(hash); }
    }
    if (split.lastJoint) {
      this.#checkpoints = [...this.#checkpoints, { joint: split.lastJoint, findings: joined }].slice(
        -CHECKPOINTS_MAX,
      );
    }
    return [...joined, ...open];
  }

  #readNote(change: Change): void {
    const note = noteOf(change);
    if (!note) return;
    for (const id of note.resolved ?? []) this.#resolved.add(id);
    if (note.dropped) {
      const others = this.droppingSaves.filter(({ hash }) => hash !== change.hash);
      this.droppingSaves = [...others, change].slice(-DROPPING_SAVES_MAX);
    }
    if (note.isRemoval) this.#removals.add(change.hash);
    if (note.repair) this.#repairs.getOrInsert(note.repair.text, new Set()).add(note.repair.save);
    if (!note.format && change.maxOp >= change.startOp) this.#oldSaves.getOrInsert(change.hash, false);
  }

  /** A save that version 0.4.0 stored also ended a conflict by overwriting or removing its place. Those conflicts must not come back. */
  *#withoutEndedByOldSaves(doc: Backend, library: Library, past: Contest[]): Generator<void, Conflict[]> {
    if (past.length === 0) return [];
    const unread = [...this.#oldSaves].filter(([, isRead]) => !isRead).map(([hash]) => hash);
    const changes = unread.map((hash) => doc.getChangeMetaByHash(hash)!);
    for (const { pred } of yield* operationsOf(doc, library, changes)) {
      for (const id of pred) this.#overwrittenByOldSaves.add(id);
    }
    for (const hash of unread) this.#oldSaves.set(hash, true);
    return past.filter(({ holders }) => !holders.some((id) => this.#overwrittenByOldSaves.has(id)))
      .map(({ conflict }) => conflict);
  }
}

import { type Conflict, conflictsBelow } from "./conflicts.ts";
import type { Backend, Library } from "./engine.ts";
import { examineFork, type Findings } from "./examine_fork.ts";
import { forksOf } from "./forks.ts";
import { noteOf } from "./note.ts";
import { ROOT } from "./values.ts";

/** The findings of all forks before a joint. */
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
  #checkpoints: Checkpoint[] = [];
  readonly #resolved = new Set<string>();

  /** The caller may pause at each yield, but the document must not change meanwhile. */
  *find(doc: Backend, library: Library): Generator<void, Conflict[]> {
    const findings = yield* this.#examine(doc, library);
    const survivors = new Set(findings.flatMap((one) => one.survivors));
    const mayHaveLosers = survivors.size > 0 || findings.some((one) => one.isContested);
    const all = [
      ...mayHaveLosers ? conflictsBelow(doc, ["map", ROOT], [], survivors) : [],
      ...findings.flatMap((one) => one.conflicts),
    ].sort((a, b) => `${a.path} ${a.id}` < `${b.path} ${b.id}` ? -1 : 1);
    return [...new Map(all.map((one) => [one.id, one])).values()].filter(({ id }) => !this.#resolved.has(id));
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
    for (const change of changes) for (const id of noteOf(change)?.resolved ?? []) this.#resolved.add(id);
    const joined = [...start?.findings ?? []];
    const open: Findings[] = [];
    for (const fork of split.forks) {
      (fork.isJoined ? joined : open).push(yield* examineFork(doc, library, fork));
    }
    if (split.lastJoint) {
      this.#checkpoints = [...this.#checkpoints, { joint: split.lastJoint, findings: joined }].slice(
        -CHECKPOINTS_MAX,
      );
    }
    return [...joined, ...open];
  }
}

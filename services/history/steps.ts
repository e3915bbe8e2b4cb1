/** Reads the changes of a volume, newest first. The cost goes by the number of changes, however large the volume is. */
import { Slice } from "../../lib/async/turns.ts";
import {
  type IndexReader,
  isDirectory,
  isPartName,
  type NodeRow,
  ROOT_INO,
  sameContents,
} from "../../state/store/mod.ts";
import type { Action } from "../../faces/client/history/mod.ts";

/** A directory is searched for new names once for so many steps. */
const WINDOW_STEPS = 256;

/** The index is asked for anew after each pause, since the store may have opened another. */
export interface Indexed {
  readonly index: IndexReader;
}

export interface Name {
  readonly parent: number;
  readonly name: string;
  readonly ino: number;
}

export interface NameChange {
  readonly kind: Action["kind"];
  /** The name and its file after the change, or before a removal. */
  readonly name: Name;
  readonly row: NodeRow;
  /** The name before a move. */
  readonly former?: Name;
}

/** The way from one kept record to the next. */
export interface Step {
  readonly from: number;
  readonly to: number;
  readonly sec: number;
  readonly begun: Name[];
  readonly written: Set<number>;
  /** The authors of its records, as far as they are kept. Undefined stands for unknown ones. */
  readonly authors: Set<string | undefined>;
}

export async function* stepsUpTo(store: Indexed, last: number): AsyncGenerator<Step> {
  let kept = store.index.past.lastKept(last);
  while (kept) {
    const steps: Step[] = [];
    while (kept && steps.length < WINDOW_STEPS) {
      const { seq: to, sec }: { seq: number; sec: number } = kept;
      kept = to > 1 ? store.index.past.lastKept(to - 1) : undefined;
      steps.push({ from: kept?.seq ?? 0, to, sec, begun: [], written: new Set(), authors: new Set() });
    }
    await fill(store, steps);
    yield* steps;
  }
}

/** Finds the authors, the new names and the changed rows of consecutive steps. */
async function fill(store: Indexed, steps: readonly Step[]): Promise<void> {
  const slice = new Slice();
  const span = { from: steps.at(-1)!.from, to: steps[0].to };
  const stepOf = (seq: number) => steps.find(({ from }) => from < seq)!;
  for (const { seq, author } of store.index.authorsIn(span)) stepOf(seq).authors.add(author);
  // A directory gets a new row with each name. Files are in this set too, and simply have no names.
  const parents = new Set([ROOT_INO]);
  for (const rows of store.index.changes.endedRows(span)) {
    for (const { ino, since, until } of rows) {
      const step = stepOf(until);
      if (since <= step.from) step.written.add(ino);
      parents.add(ino);
    }
    await slice.yieldIfDue();
  }
  for (const parent of parents) {
    for (const names of store.index.changes.begunNames(parent, span)) {
      for (const name of names) {
        const step = stepOf(name.since);
        if (name.until === null || name.until > step.to) step.begun.push(name);
        parents.add(name.ino);
      }
      await slice.yieldIfDue();
    }
  }
}

/**
 * The changes of a step as a user sees them. A rename over another file is a change of that file, and an upload under a hidden
 * name is added when it gets its real one.
 */
export async function* changesIn(store: Indexed, step: Step): AsyncGenerator<NameChange> {
  const slice = new Slice();
  const { from, to } = step;
  const keyOf = ({ parent, name }: Name) => `${parent}/${name}`;
  const gone = new Map<string, Name>();
  const goneByFile = new Map<number, Name>();
  for (const names of store.index.changes.gone(step)) {
    for (const name of names.filter(({ name }) => !isPartName(name))) {
      gone.set(keyOf(name), name);
      goneByFile.set(name.ino, name);
    }
    await slice.yieldIfDue();
  }
  for (const name of step.begun) {
    await slice.yieldIfDue();
    const row = store.index.past.node(name.ino, to);
    if (!row || isPartName(name.name)) continue;
    const replaced = store.index.past.edge(name.parent, name.name, from);
    const former = goneByFile.get(name.ino);
    gone.delete(keyOf(name));
    if (former) gone.delete(keyOf(former));
    if (!replaced) yield { kind: former ? "moved" : "added", name, row, former };
    else if (replaced.ino !== name.ino && !isDirectory(row)) yield { kind: "changed", name, row };
  }
  for (const name of gone.values()) {
    await slice.yieldIfDue();
    const row = store.index.past.node(name.ino, from);
    if (row) yield { kind: "removed", name, row };
  }
  for (const ino of step.written) {
    await slice.yieldIfDue();
    const [before, row] = [from, to].map((seq) => store.index.past.node(ino, seq));
    if (!before || !row || sameContents(before, row)) continue;
    for (const name of store.index.changes.namesOf(ino, to)) {
      if (name.since <= from) yield { kind: "changed", name, row };
    }
  }
}

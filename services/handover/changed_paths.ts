import { Slice } from "../../lib/async/turns.ts";
import type { Author } from "../../state/tree/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { receivedChanges } from "../volumes/received_changes.ts";
import type { Change } from "./note.ts";

/** A lock that is always used on one node has one long span. Only its last records are looked up. */
const RECORDS_MAX = 1000;

export interface ChangedPaths {
  readonly known: string[];
  /** Old and new paths, the latest move first. */
  readonly moves: [string, string][];
  readonly hasUnknown: boolean;
}

/**
 * The paths that these records have changed, from the volume's root. Records that arrived together with them count too.
 * Edited files come before new and removed names.
 * `hasUnknown`: history cannot tell the paths of some record after `shownOf`.
 */
export async function changedPaths(
  store: VolumeStore,
  changes: readonly Change[],
  shownOf: (change: Change) => number,
): Promise<ChangedPaths> {
  const { index } = store;
  const transactions = new Set<number>();
  let hasUnknown = false;
  for (const change of changes) {
    for (const [from, to] of change.spans) {
      const kept = index.transactionsOf(change.author as Author, from, to)
        .sort((a, b) => b.number - a.number).slice(0, RECORDS_MAX)
        .filter(({ seq }) => index.past.isWhole(seq - 1) && index.past.isWhole(seq));
      for (const { seq } of kept) transactions.add(seq);
      const shown = shownOf(change);
      const fresh = kept.filter(({ number }) => number > shown);
      if (to > shown && (from === to || fresh.length < to - Math.max(from, shown))) hasUnknown = true;
    }
  }
  const edited = new Set<string>();
  const paths = new Set<string>();
  const moves: [string, string][] = [];
  const slice = new Slice();
  for (const seq of transactions) {
    await slice.yieldIfDue();
    for (const difference of await receivedChanges(store, { from: seq - 1, to: seq })) {
      // A directory gets a new time with every name in it, and would stand for all of them.
      if (difference.kind === "changed" && difference.what.every((what) => what === "time")) continue;
      (difference.kind === "changed" ? edited : paths).add(difference.path);
      if (difference.kind !== "moved") continue;
      paths.add(difference.from);
      moves.push([difference.from, difference.path]);
    }
  }
  return { known: [...edited.union(paths)], moves, hasUnknown };
}

import type { Change, Group } from "./groups.ts";

/** An entry of the list of actions: a group, or a part of one. */
export interface Row extends Pick<Group, "newest" | "oldest" | "changes"> {
  /** A row below it has a change that is not older than all of this row's. */
  overlaps?: boolean;
}

interface Part {
  /** Newest first. */
  readonly changes: Change[];
  readonly node?: string;
}

/**
 * Orders groups by their beginning, newest first, so that the state before a row has all rows below it. A group is split where
 * another one begins, except for a removal, which is restored as a whole. `isShown` is false for changes that the list hides.
 *
 *     Changes: edit a, create b, edit c
 *     Groups: {a, c}, {b}
 *     Rows: {c}, {b}, {a}
 */
export function rowsOf(groups: readonly Group[], isShown: (change: Change) => boolean): Row[] {
  // A write that has become part of a new file's creation has left its group.
  const wholes = groups.map(({ all, changes, oldest: { node } }): Part => ({
    changes: all.filter(({ path }) => changes.has(path)),
    node,
  })).filter(({ changes }) => changes.length > 0);
  const beginningsOf = (parts: readonly Part[]) =>
    parts.flatMap(({ changes }) => changes.findLast(isShown)?.from ?? []);
  const cuts = beginningsOf(wholes);
  const halves = wholes.flatMap((part) => part.changes[0].kind === "removed" ? part : split(part, cuts));
  // Edits are also split at the new beginnings. It ends there, or a log file would cut an upload into single files.
  const moreCuts = beginningsOf(halves);
  const parts = halves.flatMap((part) => part.changes[0].kind === "changed" ? split(part, moreCuts) : part)
    .sort((a, b) => b.changes.at(-1)!.from - a.changes.at(-1)!.from);

  const rows: Row[] = [];
  /** The newest shown change of the rows so far, from the bottom. */
  let reached = -1;
  for (const { changes: part, node } of parts.toReversed()) {
    const oldest = { ...part.at(-1)!, node };
    const changes = new Map<string, Change>();
    for (const change of part) changes.getOrInsert(change.path, change);
    rows.push({ newest: part[0], oldest, changes, overlaps: reached >= oldest.from || undefined });
    for (const { from, writtenFrom = from } of part.filter(isShown)) reached = Math.max(reached, writtenFrom);
  }
  return rows.reverse();
}

function split({ changes, node }: Part, cuts: readonly number[]): Part[] {
  const between = Map.groupBy(changes, ({ from }) => cuts.filter((cut) => cut <= from).length);
  return Array.from(between.values(), (changes) => ({ changes, node }));
}

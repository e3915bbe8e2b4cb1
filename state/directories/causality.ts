import {
  type Author,
  compareStamps,
  type Documents,
  type Dot,
  type Incoming,
  keyOf,
  Malformed,
  type NodeId,
  type TreeIndex,
  unpackValue,
  unpackVersion,
} from "../tree/mod.ts";

/**
 * For a write that has just arrived, returns a test of whether another write is in its causal past. Undefined
 * for a write that was here before.
 */
export type Arrivals = (dot: Dot) => ((other: Dot) => boolean) | undefined;

/** The arrivals of a batch of records. */
export function arrivalsOfRecords(records: readonly Incoming[]): Arrivals {
  // Keep no reference to the changes, which may be large.
  const seen = new Map(records.map(({ author, number, hasSeen }) => [`${author} ${number}`, hasSeen]));
  return ({ author, number }) => seen.get(`${author} ${number}`);
}

/** The arrivals of a state merge, from the two replicas' version vectors. */
export function arrivalsOfState(
  own: ReadonlyMap<Author, number>,
  other: ReadonlyMap<Author, number>,
): Arrivals {
  const within = (numbers: typeof own) => (dot: Dot) => dot.number <= (numbers.get(dot.author) ?? 0);
  return (dot) => within(own)(dot) ? undefined : within(other);
}

/**
 * Whether the contents of a database and its journal are concurrent writes that meet on this replica for the
 * first time. A journal that a conflict version has revived always counts: that version may be of any age.
 *
 *     A: keeps an early version of B's db-wal as a conflict file
 *     B: writes on, checkpoints db, removes db-wal
 *     Both show: B's db, and the early version as db-wal
 */
export function areConcurrent(
  { tree, documents }: { readonly tree: TreeIndex; readonly documents: Documents },
  arrivals: Arrivals,
  nodes: readonly [NodeId, NodeId],
): boolean {
  const [a, b] = nodes.map((node) => dotOfContent(tree, documents, node));
  if (b === "loser") return true;
  if (a === undefined || a === "loser" || b === undefined || a.author === b.author) return false;
  const hasSeen = (dot: Dot, other: Dot) => arrivals(dot)?.(other) ?? arrivals(other) === undefined;
  return !hasSeen(a, b) && !hasSeen(b, a);
}

function dotOfContent(tree: TreeIndex, documents: Documents, node: NodeId): Dot | "loser" | undefined {
  const { home, content } = tree.node(node) ?? {};
  if (home === undefined || content === undefined) return undefined;
  for (const value of documents.get(home)?.get(keyOf(node, "c")) ?? []) {
    try {
      const { dot, payload } = unpackValue(value, node);
      if (compareStamps(unpackVersion(payload, node).stamp, content.stamp) === 0) return dot;
    } catch (thrown) {
      // The tree ignores a malformed value too.
      if (!(thrown instanceof Malformed)) throw thrown;
    }
  }
  return "loser";
}

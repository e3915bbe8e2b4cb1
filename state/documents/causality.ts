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

/** For a write that has just arrived: which other writes its author had seen. Undefined for a write that was here before. */
export type Arrivals = (dot: Dot) => ((other: Dot) => boolean) | undefined;

/** The writes of these records. */
export function arrivalsOfRecords(records: readonly Incoming[]): Arrivals {
  // Without their changes, which may be large.
  const seen = new Map(records.map(({ author, number, hasSeen }) => [`${author} ${number}`, hasSeen]));
  return ({ author, number }) => seen.get(`${author} ${number}`);
}

/** The writes of another copy's state, by the last record of each author that this copy and that one had. */
export function arrivalsOfState(
  own: ReadonlyMap<Author, number>,
  other: ReadonlyMap<Author, number>,
): Arrivals {
  const within = (numbers: typeof own) => (dot: Dot) => dot.number <= (numbers.get(dot.author) ?? 0);
  return (dot) => within(own)(dot) ? undefined : within(other);
}

/** Whether the contents of two files were written without knowledge of each other, and meet here for the first time. */
export function areConcurrent(
  { tree, documents }: { readonly tree: TreeIndex; readonly documents: Documents },
  arrivals: Arrivals,
  nodes: readonly [NodeId, NodeId],
): boolean {
  const [a, b] = nodes.map((node) => dotOfContent(tree, documents, node));
  if (a === undefined || b === undefined || a.author === b.author) return false;
  const hasSeen = (dot: Dot, other: Dot) => arrivals(dot)?.(other) ?? arrivals(other) === undefined;
  return !hasSeen(a, b) && !hasSeen(b, a);
}

function dotOfContent(tree: TreeIndex, documents: Documents, node: NodeId): Dot | undefined {
  const { home, content } = tree.node(node) ?? {};
  if (home === undefined || content === undefined) return undefined;
  for (const value of documents.get(home)?.get(keyOf(node, "c")) ?? []) {
    try {
      const { dot, payload } = unpackValue(value, node);
      if (compareStamps(unpackVersion(payload, node).stamp, content.stamp) === 0) return dot;
    } catch (thrown) {
      // The tree passes over such a value too.
      if (!(thrown instanceof Malformed)) throw thrown;
    }
  }
  return undefined;
}

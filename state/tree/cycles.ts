import { type Candidate, compareStamps, compareText, type NodeId, ROOT } from "../entries/mod.ts";

/**
 * The index of a directory's effective edge among its candidates. LOST means that all of them lead into
 * cycles, and the directory is shown in the root.
 */
export type Position = number;
const LOST: Position = -1;

export interface Positions {
  /**
   * The parent, by its first candidate, of a directory that is not in `moved`. Undefined for a file or an
   * unknown node.
   */
  parentOf(node: NodeId): NodeId | undefined;
  /** A directory's edges, the winner first. Read only to break a cycle. */
  candidates(node: NodeId): readonly Candidate[];
}

/**
 * Breaks the cycles that concurrent moves create. As in Evan Wallace's mutable tree, a directory keeps the
 * edges of all its earlier places, and one directory in a cycle falls back to an earlier edge.
 * https://madebyevan.com/algos/crdt-mutable-tree-hierarchy/
 *
 *     A: mv x y/
 *     B: mv y x/ (with the higher stamp)
 *     Both show: y/x, as B's move is ignored
 *
 * The newest edge of the cycle is dropped. It is the later of the concurrent moves, or follows one of them,
 * so the structure from before those moves stays intact. Cycles share no node and each is broken by its own
 * edges alone, so the order of visiting them does not matter.
 *
 * `moved` lists every directory whose first candidate may have changed, and every one that was displaced
 * before. All others are at their first candidate. Returns the positions of `moved` and of any other
 * directory that had to fall back.
 */
export function breakCycles(
  moved: Iterable<NodeId>,
  { parentOf, candidates }: Positions,
): Map<NodeId, Position> {
  const positions = new Map<NodeId, Position>();
  for (const node of moved) positions.set(node, 0);
  const parent = (node: NodeId): NodeId | undefined => {
    const position = positions.get(node);
    if (position === undefined) return parentOf(node);
    return position === LOST ? ROOT : candidates(node)[position]?.parent;
  };
  const settled = new Set<NodeId>([ROOT]);
  for (const start of [...positions.keys()]) {
    for (let cycle = cycleFrom(start, parent, settled); cycle; cycle = cycleFrom(start, parent, settled)) {
      breakCycle(cycle, positions, candidates);
    }
  }
  return positions;
}

/**
 * The cycle that a node's chain of parents runs into. Undefined if the chain ends at the root or at a
 * directory without a parent.
 */
function cycleFrom(
  start: NodeId,
  parent: (node: NodeId) => NodeId | undefined,
  settled: Set<NodeId>,
): NodeId[] | undefined {
  const way: NodeId[] = [];
  const seen = new Set<NodeId>();
  for (let node: NodeId | undefined = start; node !== undefined && !settled.has(node); node = parent(node)) {
    if (seen.has(node)) return way.slice(way.indexOf(node));
    seen.add(node);
    way.push(node);
  }
  for (const node of way) settled.add(node);
}

function breakCycle(
  cycle: readonly NodeId[],
  positions: Map<NodeId, Position>,
  candidates: (node: NodeId) => readonly Candidate[],
): void {
  const at = (node: NodeId) => positions.get(node) ?? 0;
  const newestFirst = [...cycle].sort((a, b) =>
    compareStamps(candidates(b)[at(b)].stamp, candidates(a)[at(a)].stamp) || compareText(b, a)
  );
  const fallsBack = newestFirst.find((node) => at(node) + 1 < candidates(node).length);
  if (fallsBack === undefined) positions.set(newestFirst[0], LOST);
  else positions.set(fallsBack, at(fallsBack) + 1);
}

/** The edge that a directory has at this position. */
export function edgeAt(candidates: readonly Candidate[], position: Position): Candidate {
  return position === LOST ? { ...candidates[0], parent: ROOT } : candidates[position];
}

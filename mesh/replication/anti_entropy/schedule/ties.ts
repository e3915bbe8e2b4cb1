/** The neighbours of each node of a group, by key. The relation is symmetric, and connects the group. */
export type Overlay = ReadonlyMap<string, readonly string[]>;

/** A holder's place in the overlay of a volume. */
export interface Ties {
  /** The holders with which it compares heads. They include the branches. */
  readonly neighbours: ReadonlySet<string>;
  /** The neighbours to which it passes every change at once. */
  readonly branches: ReadonlySet<string>;
  /** The branches that only this holder has chosen, so that it has to ask them for their changes. */
  readonly detours: ReadonlySet<string>;
  /** All holders are neighbours. Then there is no tree: a writer tells each of them. */
  readonly isComplete: boolean;
}

export interface TiesOptions {
  readonly self: string;
  /** The other holders that are there. */
  readonly holders: Iterable<string>;
  /** Whether a holder is known not to pass on changes, as when it has paused the volume. */
  isHole(key: string): boolean;
  overlayOf(keys: readonly string[]): Overlay;
}

/**
 * Holders that see the same group agree on one spanning tree, so a change costs one exchange for each copy. A holder next to
 * a hole adds the neighbours that it would have without the holes. It learns of further holes by trying these, and so walks
 * on until it meets holders that work.
 */
export function tiesOf({ self, holders, isHole, overlayOf }: TiesOptions): Ties {
  const others = [...holders];
  const overlay = overlayOf([self, ...others]);
  const common = overlay.get(self)!;
  const isComplete = common.length === others.length;
  const detours = common.some(isHole)
    ? overlayOf([self, ...others.filter((key) => !isHole(key))]).get(self)!
    : [];
  return {
    neighbours: new Set([...common, ...detours]),
    branches: new Set([...isComplete ? [] : branchesOf(self, overlay), ...detours]),
    detours: new Set(detours),
    isComplete,
  };
}

/** A node's parent and children in the breadth-first tree from the lowest key. */
function branchesOf(self: string, overlay: Overlay): string[] {
  const root = overlay.keys().reduce((lowest, key) => key < lowest ? key : lowest);
  const parents = new Map([[root, root]]);
  for (const key of parents.keys()) {
    for (const next of overlay.get(key)!) if (!parents.has(next)) parents.set(next, key);
    if (key === self) break;
  }
  return overlay.get(self)!.filter((key) => parents.get(key) === self || parents.get(self) === key);
}

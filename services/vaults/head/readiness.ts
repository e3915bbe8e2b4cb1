import type { Head } from "./head.ts";

/** What a node knows about the versions of the others. */
export interface Readiness {
  /** An update of this node is on trial, and the version before it may come back. */
  readonly isOnTrial: boolean;
  /** The nodes or replicas that hold the volume, and the other members. `isReady` is absent if their version is unknown. */
  readonly others: readonly {
    /** A member's key, or the beginning of a replica's. */
    readonly key: string;
    readonly name: string;
    readonly isHolder: boolean;
    readonly isReady?: boolean;
  }[];
}

/** The names of the nodes that hold the volume or have written to the vault, and that may not read format 3. */
export function unreadyNodes({ lineage, readers, ready = [] }: Head, { others }: Readiness): string[] {
  const known = new Map(others.map((other) => [other.key, other]));
  const writers = lineage.map(([key]) => key).filter((key) => readers.includes(key));
  const holders = others.filter(({ isHolder }) => isHolder).map(({ key }) => key);
  return [...new Set([...holders, ...writers])]
    .filter((key) => !(known.get(key)?.isReady ?? ready.some((one) => one.startsWith(key))))
    .map((key) => known.get(key)?.name || `the node with the key ${key.slice(0, 8)}`);
}

import type { Head } from "./head.ts";

/** What a node knows about the versions of the others, before it gives a vault the newest format. */
export interface Readiness {
  /** An update of this node is on trial, and the version before it may come back. */
  readonly isOnTrial: boolean;
  /** The nodes or replicas that hold the volume, and the other members. */
  readonly others: readonly {
    /** A member's key, or the beginning of a replica's. */
    readonly key: string;
    readonly name: string;
    readonly isHolder: boolean;
    /** Whether it says that it reads the newest format, which it does not during a trial. Absent if it has not been heard. */
    readonly isReady?: boolean;
  }[];
}

/** The names of the nodes that hold the volume or have written to the vault, and that may not read the newest format. */
export function unreadyNodes(head: Head, { others }: Readiness): string[] {
  const known = new Map(others.map((other) => [other.key, other]));
  const writers = head.lineage.map(([key]) => key).filter((key) => head.readers.includes(key));
  const holders = others.filter(({ isHolder }) => isHolder).map(({ key }) => key);
  const isReady = (key: string) =>
    known.get(key)?.isReady ?? head.readyFor4?.some((one) => one.startsWith(key));
  return [...new Set([...holders, ...writers])]
    .filter((key) => !isReady(key))
    .map((key) => known.get(key)?.name || `the node with the key ${key.slice(0, 8)}`);
}

/** Why even `lux9 vault upgrade` must wait: the new format could lock out the version that a trial goes back to. */
export function upgradeRefusal({ isOnTrial, others }: Readiness): string | undefined {
  if (isOnTrial) {
    return "an update of this node is on trial, so wait until lux9 update status shows it confirmed";
  }
  const names = others.filter(({ isHolder, isReady }) => isHolder && isReady === false).map(({ name }) =>
    name
  );
  return names.length > 0 ? `finish the update of lux9 on ${names.join(", ")} first` : undefined;
}

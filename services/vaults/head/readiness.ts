import type { Head } from "./head.ts";

/** What a node knows about the versions of the others. */
export interface Readiness {
  /** An update of this node is on trial, and the version before it may come back. */
  readonly isOnTrial: boolean;
  /** The nodes or replicas that hold the volume, and the other members. */
  readonly others: readonly {
    /** A member's key, or the beginning of a replica's. */
    readonly key: string;
    readonly name: string;
    readonly isHolder: boolean;
    /** The highest format of vaults that it reads. Absent if its version is unknown. */
    readonly format?: number;
  }[];
}

/** The names of the nodes that hold the volume or have written to the vault, and that may not read this format. */
export function unreadyNodes(head: Head, { others }: Readiness, format: 3 | 4): string[] {
  const known = new Map(others.map((other) => [other.key, other]));
  const writers = head.lineage.map(([key]) => key).filter((key) => head.readers.includes(key));
  const holders = others.filter(({ isHolder }) => isHolder).map(({ key }) => key);
  const ready = (format === 3 ? head.ready : head.readyFor4) ?? [];
  function isReady(key: string): boolean {
    const highest = known.get(key)?.format;
    return highest === undefined ? ready.some((one) => one.startsWith(key)) : highest >= format;
  }
  return [...new Set([...holders, ...writers])]
    .filter((key) => !isReady(key))
    .map((key) => known.get(key)?.name || `the node with the key ${key.slice(0, 8)}`);
}

/** Why even `lux9 vault upgrade` must wait: a node that is known to run an older version would be locked out. */
export function upgradeRefusal({ isOnTrial, others }: Readiness, format: 3 | 4): string | undefined {
  if (isOnTrial) {
    return "an update of this node is on trial, so wait until lux9 update status shows it confirmed";
  }
  const older = others.filter((other) => other.isHolder && (other.format ?? Infinity) < format);
  return older.length > 0 ? `upgrade lux9 on ${older.map(({ name }) => name).join(", ")} first` : undefined;
}

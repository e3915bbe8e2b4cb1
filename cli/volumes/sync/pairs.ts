import { Exit } from "../../base/exit.ts";

/** A volume of one side. */
export interface Named {
  readonly name: string;
  /** The same for all copies of a volume; undefined where it cannot be read. */
  readonly id: string | undefined;
}

/** The volumes and the names of both sides. */
export interface Sides {
  readonly here: { readonly name: string; readonly volumes: readonly Named[] };
  readonly there: { readonly name: string; readonly volumes: readonly Named[] };
}

/** Two copies of one volume, whose name may differ between the sides. */
export interface Pair {
  readonly here: string;
  readonly there: string;
}

/** The pairs to sync: the `wanted` volumes, by their local names, or all that both sides have. */
export function pairsOf({ here, there }: Sides, wanted: readonly string[]): Pair[] {
  const found = (own: Named): Pair | undefined => {
    const copies = there.volumes.filter((other) => isCopy(own, other));
    const copy = copies.find(({ name }) => name === own.name) ?? copies[0];
    return copy && { here: own.name, there: copy.name };
  };
  if (wanted.length === 0) {
    const pairs = here.volumes.map(found).filter((pair) => pair !== undefined);
    if (pairs.length > 0) return pairs;
    throw new Exit(
      "failed",
      `There is no common volume: ${here.name} has ${namesOf(here.volumes)}, ${there.name} ${
        namesOf(there.volumes)
      }. Volumes that were created separately cannot be synchronized, even with the same name: make a replica with lux9 volume clone`,
    );
  }
  return wanted.map((name) => {
    const own = here.volumes.find((each) => each.name === name);
    const pair = own && found(own);
    if (pair) return pair;
    if (own && there.volumes.some((each) => each.name === name)) {
      throw new Exit(
        "failed",
        `${here.name} and ${there.name} both have a volume ${name}, but the two were created separately and are not replicas: ` +
          "lux9 volume clone --as NAME makes a replica under another name",
      );
    }
    const missing = own ? there : here;
    throw new Exit("failed", `${missing.name} has no volume ${name}: make a replica with lux9 volume clone`);
  });
}

function isCopy(own: Named, other: Named): boolean {
  if (own.id === undefined || other.id === undefined) return own.name === other.name;
  return own.id === other.id;
}

function namesOf(volumes: readonly Named[]): string {
  return volumes.map(({ name }) => name).join(", ") || "none";
}

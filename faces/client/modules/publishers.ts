/** The answers of `/publishers.ctl`. */
import type { Tree } from "../../../9p/mod.ts";
import { NineError } from "../../../os/mod.ts";
import { ask } from "../control/mod.ts";
import { exists } from "./status.ts";

const CTL = "/publishers.ctl";

export const OUTCOME_STATES = [
  "installed",
  "unapproved",
  "removed",
  "kept",
  "untrusted",
  "away",
  "old",
  "failed",
] as const;

export interface Outcome {
  readonly state: typeof OUTCOME_STATES[number];
  readonly reason?: string;
}

/** The state of a publisher's translator on a node. */
export interface Delivery extends Outcome {
  readonly publisher: string;
  readonly node: string;
  /** Empty if the publisher's list could not be read. */
  readonly name: string;
}

export interface ModuleVersion {
  readonly name: string;
  readonly version: string;
  readonly hash: string;
  /** A hash of the parameters' defaults, which change results too. */
  readonly defaults: string;
  /** The node that it came from. */
  readonly publisher?: string;
}

export interface VersionDifference {
  readonly here: ModuleVersion;
  readonly others: readonly (ModuleVersion & { readonly node: string })[];
}

export async function askPublishers(
  tree: Tree,
  verb: "trust" | "untrust" | "publish" | "withdraw",
  name: string,
  isDry = false,
): Promise<Delivery[]> {
  if (!await exists(tree, CTL)) {
    throw new NineError("EOPNOTSUPP", `This node has no ${CTL}: it needs a newer Lux9 to share translators`);
  }
  return JSON.parse(await ask(tree, [isDry ? `check-${verb}` : verb, name], CTL));
}

/** None on a node that is in no mesh or is older, and for any user but its owner. */
export async function versionDifferences(tree: Tree, names: readonly string[]): Promise<VersionDifference[]> {
  try {
    const canAsk = names.length > 0 && await exists(tree, "/mesh/status.json") && await exists(tree, CTL);
    return canAsk ? JSON.parse(await ask(tree, ["compare", ...names], CTL)) : [];
  } catch {
    return [];
  }
}

/** One line for each other node. */
export function differenceLines({ here, others }: VersionDifference): string[] {
  const text = ({ version, hash }: ModuleVersion) => `${version} (sha256 ${hash.slice(0, 12)})`;
  return others.map((other) =>
    `${other.node} has a different version of ${here.name}: ${
      text(other) === text(here)
        ? "its parameters have other defaults"
        : `${text(other)}, and this node ${text(here)}`
    }`
  );
}

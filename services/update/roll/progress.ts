import { compareVersions } from "../../../node/releases/manifest/mod.ts";
import { type Order, type Report, type Shared, stoppedBy } from "./shared.ts";

export type Progress = NonNullable<Order["goal"]> & {
  readonly state: "running" | "paused" | "stopped" | "done";
  /** The nodes that have yet to follow. */
  readonly remaining: readonly string[];
  /** Why it has stopped. */
  readonly reason?: string;
};

/** How far the order's goal has come. */
export function progressOf(
  shared: Shared,
  withdrawal?: (version: string) => string | undefined,
): Progress | undefined {
  const { goal, isPaused } = shared.order;
  if (goal === undefined) return undefined;
  const remaining = [...shared.reports].filter(([, report]) => isBehind(report, goal)).map(([name]) => name)
    .sort();
  const failure = stoppedBy(shared);
  if (failure) {
    const reason = `${failure.version} failed on ${failure.node}: ${failure.reason}`;
    return { ...goal, state: "stopped", remaining, reason };
  }
  const withdrawn = goal.kind === "roll" && remaining.length > 0 ? withdrawal?.(goal.version) : undefined;
  if (withdrawn !== undefined) {
    return { ...goal, state: "stopped", remaining, reason: `${goal.version} was withdrawn (${withdrawn})` };
  }
  return { ...goal, state: remaining.length === 0 ? "done" : isPaused ? "paused" : "running", remaining };
}

function isBehind({ version, noWayBack }: Report, goal: NonNullable<Order["goal"]>): boolean {
  if (goal.kind === "roll") return compareVersions(version, goal.version) < 0;
  return version === goal.version && noWayBack === undefined;
}

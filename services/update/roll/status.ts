import { escapeText } from "../../../lib/text/escape.ts";
import { compareVersions } from "../../../node/releases/manifest/mod.ts";
import type { Progress } from "./progress.ts";
import type { Report } from "./shared.ts";

/** `/update.json`. */
export interface UpdateStatus {
  readonly node: string;
  readonly version: string;
  /** Absent unless this node takes updates. */
  readonly channel?: string;
  /** The version that a rollback leads to. */
  readonly previous?: string;
  /** Set while this version is on trial: the version before it, and what the health gate waits for. */
  readonly trial?: { readonly from: string; readonly waiting: string };
  readonly last?: {
    readonly version: string;
    readonly kind: string;
    readonly reason?: string;
    readonly time: string;
  };
  /** Why this node does not take a newer release yet. */
  readonly waiting?: string;
  /** Why it cannot. */
  readonly trouble?: string;
  readonly isPaused: boolean;
  readonly roll?: Progress;
  /** Versions that were aborted or rolled back. */
  readonly skipped: readonly string[];
  /** The nodes that take updates, as each has last reported. */
  readonly nodes: readonly NodeStatus[];
  readonly warning?: string;
}

type NodeStatus = Omit<Report, "lastTrial"> & {
  readonly name: string;
  readonly isAway: boolean;
  /** The version that it has on trial. */
  readonly trying?: string;
};

/** `/update`. */
export function statusLines(status: UpdateStatus): string[] {
  const { node, version, channel, trial, last, waiting, trouble, roll, nodes, skipped, warning } = status;
  const rows = nodes.map((one) => [one.name, one.version, one.channel, nodeState(one, roll)]);
  const table = rows.length === 0 ? [] : [["NODE", "VERSION", "CHANNEL", "STATE"], ...rows];
  const widths = [0, 1, 2].map((column) => Math.max(...table.map((row) => row[column].length)));
  const verdict = last?.kind === "failed" ? "failed" : "was postponed";
  return [
    `${node} runs ${version}${trial ? ` on trial, in place of ${trial.from}: ${trial.waiting}` : ""}`,
    channel === undefined && "It takes no updates: put update: {channel: stable} into lux9.yaml",
    !trial && last && last.kind !== "confirmed" &&
    `${last.version} ${verdict} here at ${last.time}: ${last.reason}`,
    trouble && `Its updates are delayed: ${trouble}`,
    waiting && `It waits: ${waiting}`,
    roll && rollLine(roll, nodes),
    status.isPaused && roll?.state !== "paused" && "Updates are paused: lux9 update resume goes on",
    skipped.length > 0 && `Channels skip ${skipped.join(", ")}`,
    ...table.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("  ").trimEnd()),
    warning,
  ].flatMap((line) => line ? [escapeText(line)] : []);
}

function rollLine(roll: Progress, nodes: readonly NodeStatus[]): string {
  const name = roll.kind === "roll" ? `The roll of ${roll.version}` : `The rollback from ${roll.version}`;
  switch (roll.state) {
    case "done": {
      const running = nodes.filter((one) => one.version === roll.version).map((one) => one.name);
      if (roll.kind === "roll" || running.length === 0) return `${name} is done`;
      return `${name} has ended, but ${running.join(", ")} cannot go back: roll a newer release`;
    }
    case "stopped":
      return `${name} has stopped. ${roll.reason}`;
    case "paused":
      return `${name} is paused: lux9 update resume goes on`;
    case "running":
      return `${name} is under way${
        roll.kind === "roll" && roll.remaining.includes(roll.canary) ? `, with the canary ${roll.canary}` : ""
      }; still to come: ${roll.remaining.join(", ")}`;
  }
}

function nodeState(node: NodeStatus, roll: Progress | undefined): string {
  const { name, version, isAway, trying, trouble, failures, noWayBack, withdrawn } = node;
  const failure = failures.findLast((one) => compareVersions(one.version, version) > 0);
  const isDue = roll?.state === "running" && roll.remaining.includes(name);
  const remedy = trying ? "" : isDue ? "; waits" : ": roll a newer release, or roll back";
  return [
    trying && `tries ${trying}`,
    isAway && !trying && "away",
    withdrawn !== undefined && `${version} was withdrawn (${withdrawn})${remedy}`,
    trouble && `delayed: ${trouble}`,
    !trying && failure && `${failure.version} failed: ${failure.reason}`,
    roll?.kind === "rollback" && roll.version === version && noWayBack && `cannot go back: ${noWayBack}`,
  ].filter(Boolean).join("; ") ||
    (isDue ? "waits" : "ok");
}

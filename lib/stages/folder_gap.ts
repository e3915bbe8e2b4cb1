import type { Gap } from "./gap.ts";

export interface FolderFacts {
  readonly folder: string;
  readonly direction?: "both" | "receive-only" | "send-only";
  readonly state: "syncing" | "synced" | "incomplete" | "held" | "missing" | "failing" | "paused" | "unknown";
  readonly reason?: string;
  /** The names that could not be copied, without those that a rule skips. */
  readonly failures?: number;
  /** As in `FolderProgress`; absent unless the folder runs and has answered. */
  readonly nowMs?: number;
  readonly lookedMs?: number;
  readonly copiedMs?: number;
  readonly steps?: number;
  readonly unfinishedFiles?: readonly UnfinishedFile[];
}

/** A file that a program keeps rewriting, so that its backup has had no complete copy since a time of day. */
export interface UnfinishedFile {
  readonly path: string;
  readonly sinceMs: number;
}

/** The folders of one volume on one node, as other nodes may know them: without paths. */
export interface FolderSummary {
  readonly count: number;
  /** The states of the gaps of all folders, and of those that send to the volume. */
  readonly gaps: readonly Gap["state"][];
  readonly sendingGaps: readonly Gap["state"][];
  /** The progress of the slowest folder that sends. */
  readonly progress?: Required<Pick<FolderFacts, "nowMs" | "lookedMs" | "copiedMs" | "steps">>;
}

/** Ignored names, skipped names and changes against the direction make no gap. */
export function folderGap(facts: FolderFacts): Gap | undefined {
  const { folder: name, state, reason, failures, nowMs = 0, copiedMs = 0 } = facts;
  if (state === "synced" || state === "syncing" || state === "incomplete" && failures === 0) {
    return copiedMs < nowMs ? { stage: "folder", name, state: "behind" } : undefined;
  }
  return { stage: "folder", name, state, ...reason !== undefined && { reason } };
}

export function summarize(folders: readonly FolderFacts[]): FolderSummary {
  const statesOf = (
    some: readonly FolderFacts[],
  ) => [...new Set(some.flatMap((one) => folderGap(one)?.state ?? []))];
  const sending = folders.filter(({ direction }) => direction !== "receive-only");
  const running = sending.filter(({ nowMs }) => nowMs !== undefined);
  const least = (key: "nowMs" | "lookedMs" | "copiedMs") => Math.min(...running.map((one) => one[key]!));
  const steps = running.reduce((sum, one) => sum + one.steps!, 0);
  return {
    count: folders.length,
    gaps: statesOf(folders),
    sendingGaps: statesOf(sending),
    ...running.length > 0 &&
      {
        progress: { nowMs: least("nowMs"), lookedMs: least("lookedMs"), copiedMs: least("copiedMs"), steps },
      },
  };
}

/** The gaps for the states of a summary. */
export function summaryGaps(states: readonly Gap["state"][], node?: string): Gap[] {
  return states.map((state) => ({ stage: "folder", state, ...node !== undefined && { node } }));
}

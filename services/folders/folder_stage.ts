import type { FolderSpec, RunningFolder } from "./sync/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import { reasonOf } from "../../os/mod.ts";
import {
  awaitStage,
  type FolderFacts,
  folderGap,
  type Gap,
  type Position,
  STALL_MS,
} from "../../lib/stages/mod.ts";

/** The time for the changes that a scan itself causes, such as the two sides of a conflict. */
const SETTLE_MS = 2000;
/** A command may wait for one folder twice, once for each stage behind it. A stall must not cost the whole limit each time. */
const STALLED_AGAIN_MS = 5000;

/** The position of each folder at which it has stalled a wait. */
const stalls = new WeakMap<RunningFolder, string>();

/** A folder of the node. Without `running` it is paused, or has a `failure`. */
export interface KnownFolder extends Pick<FolderSpec, "folder" | "path" | "direction" | "isSingle"> {
  readonly running?: RunningFolder;
  readonly failure?: string;
}

export async function factsOf(
  { folder, direction, running, failure }: KnownFolder,
  awaitedMs?: number,
): Promise<FolderFacts> {
  const about = { folder, direction };
  if (failure !== undefined) return { ...about, state: "failing", reason: failure };
  if (running === undefined) return { ...about, state: "paused", reason: "lux9 folder resume continues" };
  try {
    const progress = await running.progress(awaitedMs);
    return { ...about, ...progress ?? { state: "unknown", reason: "its disk is slow, or does not answer" } };
  } catch (thrown) {
    return { ...about, state: "failing", reason: reasonOf(thrown) };
  }
}

/** Scans a folder, and waits for the changes so far while the engine makes progress. Later changes make no gap. */
export async function flushFolder(
  known: KnownFolder,
  signal: AbortSignal,
  { isThorough = false } = {},
): Promise<Gap | undefined> {
  // If the Worker ends, the facts say so, or its successor scans.
  const settled = known.running?.scan({ withTree: false, isThorough }).catch(() => {});
  let facts = await factsOf(known);
  const hasStalled = known.running !== undefined && stalls.get(known.running) === positionOf(facts);
  let awaitedMs: number | undefined;
  async function reaches(mark: "lookedMs" | "copiedMs"): Promise<boolean> {
    async function look(): Promise<Position | "gone" | undefined> {
      const { state, nowMs, steps, [mark]: passed } = facts = await factsOf(known, awaitedMs);
      if (mark === "copiedMs") awaitedMs ??= nowMs;
      if (state === "unknown") return known.running?.isBlocked ? "gone" : undefined;
      return nowMs === undefined ? "gone" : { taken: nowMs, passed: passed!, steps };
    }
    return await awaitStage(look, realClock(signal), hasStalled ? STALLED_AGAIN_MS : STALL_MS);
  }
  const isScanned = await reaches("lookedMs");
  if (isScanned) await within(SETTLE_MS, settled!);
  const isCopied = isScanned && await reaches("copiedMs");
  const gap = folderGap(facts);
  if (known.running) stalls.delete(known.running);
  if (gap?.state !== "behind" && gap?.state !== "unknown") return gap;
  if (isCopied) return undefined;
  if (known.running) stalls.set(known.running, positionOf(facts));
  return {
    ...gap,
    state: "behind",
    reason: `it has made no progress for ${STALL_MS / 1000} s: ${
      (facts.state === "syncing" || facts.state === "unknown") && facts.reason || "see lux9 folder ls"
    }`,
  };
}

function positionOf({ copiedMs, steps }: FolderFacts): string {
  return `${copiedMs} ${steps}`;
}

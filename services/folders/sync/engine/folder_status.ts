/** Describes a running folder for `lux9 folder ls`. */
import { reasonOf } from "../../../../os/mod.ts";
import type { FolderProgress, FolderSpec, FolderStatus } from "../types.ts";
import type { Backlog } from "../pending/backlog.ts";
import type { BaseIndex } from "../bases/base_index.ts";
import type { WaitingDeletions } from "./waiting_deletions.ts";
import { Missing } from "./sides.ts";
import type { LongJobs } from "../pending/long_jobs.ts";
import type { ContentChecks } from "../bases/content_checks.ts";
import { heldReason, problemsReason, unconfirmedReason } from "../pending/reasons.ts";
import { recentMassDeletion } from "../bases/mass_deletion.ts";
import { silentEditsNotice } from "../bases/silent_edits.ts";
import { undoneEdits } from "../bases/undone_edits.ts";
import type { OutsideLinks } from "../links/outside_links.ts";
import type { ThinFolder } from "../thin/thin_folder.ts";
import type { ContinuationQuestion } from "../backup/continuation.ts";

const GROWING_SHOWN_MAX = 100;

/** The state of a `FolderSync` at one moment. */
export interface StatusFacts {
  readonly options: Pick<FolderSpec, "folder" | "path" | "direction" | "isSingle">;
  readonly index: BaseIndex | undefined;
  readonly backlog: Backlog;
  readonly deletions: WaitingDeletions;
  readonly thin: ThinFolder;
  readonly jobs: LongJobs;
  readonly links: OutsideLinks;
  readonly contentChecks: ContentChecks;
  /** Set if the last round has failed. */
  readonly failure: { readonly error: unknown } | undefined;
  readonly continuationQuestion: ContinuationQuestion | undefined;
  readonly isScanned: boolean;
  /** About the folder's sides, or the rights of its files. */
  readonly notice: string | undefined;
  /** Set if only scans find the folder's changes. */
  readonly unwatched: { readonly scanSeconds: number; readonly scannedAt: string | undefined } | undefined;
}

export function folderStatus(facts: StatusFacts, { state, reason, failures }: FolderProgress): FolderStatus {
  const { options, index, backlog, deletions, thin, failure } = facts;
  let totals = { files: 0, bytes: 0 };
  let massDeletion: FolderStatus["massDeletion"];
  let undone: FolderStatus["undoneEdits"];
  let silentEdits: string | undefined;
  let lacksChangeTimes: boolean | undefined;
  let growing: string[] = [];
  try {
    totals = index?.totals() ?? totals;
    growing = index?.growingPaths().slice(0, GROWING_SHOWN_MAX) ?? [];
    massDeletion = index && recentMassDeletion(index, Date.now());
    undone = index && undoneEdits(index, Date.now());
    silentEdits = index && silentEditsNotice(index, Date.now());
    if (index && facts.contentChecks.mayMissEdits(index)) lacksChangeTimes = true;
  } catch {
    // The next pass meets the same error, and reports it.
  }
  const problems = backlog.notes("problems");
  const unsynced = backlog.notes("unsynced");
  const mounts = backlog.mounts();
  return {
    state,
    reason,
    ...totals,
    copyingBytes: facts.jobs.bytes || undefined,
    deletions: { ...deletions.held },
    isContinuing: facts.continuationQuestion && true,
    problems,
    unsynced,
    specialFiles: backlog.specialFiles() || undefined,
    unfinished: backlog.unfinishedCopies(),
    growing: growing.length > 0 ? growing : undefined,
    massDeletion,
    undoneEdits: undone,
    failures,
    skippedMounts: mounts.length > 0 ? mounts : undefined,
    outsideLinks: facts.links.list(),
    unconfirmed: unconfirmedOf(facts)?.paths.length,
    question: unconfirmedOf(facts)?.question,
    isStarting: !facts.isScanned && !failure || undefined,
    notice: thin.advice ?? facts.notice ?? silentEdits,
    ignoreWarning: options.direction === "receive-only" ? undefined : backlog.leftovers.warning(options.path),
    ignoredBelow: backlog.ignoredBelow.list(),
    scanSeconds: facts.unwatched?.scanSeconds,
    scannedAt: facts.unwatched?.scannedAt,
    lacksChangeTimes,
    canRefill: failure?.error instanceof Missing && failure.error.canRefill || undefined,
  };
}

/** The changes that wait for the user's answer, unless a failure or a held deletion comes first. */
export function unconfirmedOf(
  { failure, deletions, backlog }: StatusFacts,
): ReturnType<Backlog["unconfirmed"]> {
  return failure || deletions.heldSide ? undefined : backlog.unconfirmed();
}

/** Why the folder is not in sync, other than changes that are on their way. */
export function errorStatus(
  facts: StatusFacts,
): { state?: FolderStatus["state"]; reason: string } | undefined {
  const { options, backlog, deletions, thin, failure, continuationQuestion } = facts;
  const error = failure?.error;
  if (error) return { state: error instanceof Missing ? "missing" : "failing", reason: reasonOf(error) };
  if (continuationQuestion) return { state: "held", reason: continuationQuestion.text };
  const side = deletions.heldSide;
  if (side) {
    const held = {
      side,
      files: deletions.held[side],
      mayBeClone: deletions.mayBeClone,
      isThin: thin.isOn,
    };
    return { state: "held", reason: heldReason(options.folder, held) };
  }
  if (thin.lastError) return { state: "failing", reason: thin.lastError };
  const unconfirmed = unconfirmedOf(facts);
  if (unconfirmed) return { state: "incomplete", reason: unconfirmedReason(options, unconfirmed) };
  const problems = backlog.notes("problems");
  if (problems.count === 0) return undefined;
  return { state: "incomplete", reason: problemsReason(problems, thin.advice) };
}

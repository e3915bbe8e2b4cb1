/**
 * A folder that has just been joined to an existing backup may be an older copy, or an unrelated directory. So it is compared with
 * the backup before anything is recorded, and in doubt it waits for the user. The index has the stage, to outlast a restart.
 */
import type { BaseIndex } from "../bases/base_index.ts";
import { removeSendNotes } from "../bases/send_notes.ts";
import { compareWithBackup, type Comparing } from "./compare_with_backup.ts";
import { type Doubt, doubtAbout } from "./continuation_rules.ts";
import { questionText, recordedText, restoredText } from "./continuation_text.ts";

const KEY = "continuation";

/** `accepted` lasts until the folder's first deletions are made, so that they need no second confirmation. */
type Stage = "undecided" | Doubt | "confirmed" | "reverted" | "accepted" | "";

export interface ContinuationQuestion {
  readonly text: string;
  /** The backup's files that a confirmation would delete or replace. */
  readonly files: number;
}

/** Call when the index has the bases of the backup's files. */
export function beginContinuation(index: BaseIndex): void {
  if (index.totals().files > 0) setStage(index, "undecided");
}

/** Whether `decideContinuation` must run before a pass. */
export function awaitsDecision(index: BaseIndex): boolean {
  return stageOf(index) !== "" && !isAccepted(index);
}

export function isAccepted(index: BaseIndex): boolean {
  return stageOf(index) === "accepted";
}

export function answerContinuation(index: BaseIndex, answer: "confirmed" | "reverted"): void {
  // Another directory may have taken the folder's place since the question was asked.
  if (awaitsDecision(index) && stageOf(index) !== "undecided") setStage(index, answer);
}

/** Returns the question for which the folder waits, or else the notice about what the next pass does. */
export async function decideContinuation(
  pass: Comparing,
  folder: string,
): Promise<{ question?: ContinuationQuestion; notice?: string }> {
  const { index } = pass.options;
  const stage = stageOf(index);
  const comparison = await compareWithBackup(pass, { readsAll: stage === "reverted" });
  if (stage === "reverted") {
    // Without bases, each side gets the other's files, and both versions of a differing file are kept.
    // But the backup's modes would win too, so names that the user has made more private keep their bases.
    const kept = comparison.stricter.map((path) => [path, index.get(path)!] as const);
    index.forgetAll();
    for (const [path, base] of kept) index.set(path, base);
    removeSendNotes(index);
    endContinuation(index);
    return { notice: restoredText(comparison) };
  }
  // A doubt stays, or else saving one file would make an older copy look current. It ends if nothing is left to lose.
  const doubt = stage === "large loss" || stage === "older copy"
    ? stage
    : stage === "undecided" && doubtAbout(comparison.facts);
  const files = comparison.lacking.length + comparison.differing.length;
  const waits = doubt && files > 0;
  setStage(index, waits ? doubt : "accepted");
  index.commit();
  return waits
    ? { question: { text: questionText(folder, doubt, comparison), files } }
    : { notice: recordedText(folder, comparison, Date.now()) };
}

export function endContinuation(index: BaseIndex): void {
  if (stageOf(index) === "") return;
  setStage(index, "");
  index.commit();
}

function stageOf(index: BaseIndex): Stage {
  return (index.meta(KEY) ?? "") as Stage;
}

function setStage(index: BaseIndex, stage: Stage): void {
  index.setMeta(KEY, stage);
}

/**
 * One answer to "is it done?". A change passes stages: a synced folder, its volume, the copies on other nodes with their
 * folders, and vaults. The rules here turn the facts of a stage into a `Gap`, and a job is done if its stages have none.
 * All of it is pure.
 *
 * @module
 */
export { awaitStage, type Clock, type Position, STALL_MS } from "./await_stage.ts";
export { type CopyFacts, copyGap } from "./copy_gap.ts";
export {
  type FolderFacts,
  folderGap,
  type FolderSummary,
  summarize,
  summaryGaps,
  type UnfinishedFile,
} from "./folder_gap.ts";
export { type Gap, GAP_STATES, gapText, needsAttention } from "./gap.ts";
export type { StandingProblem, Verdict } from "./verdict.ts";
export { needsVault } from "./needs_vault.ts";
export { mergePointGaps, POINT_GAP_KINDS, type PointGap, pointGapText } from "./point_gaps.ts";

/**
 * One verdict on whether all is in sync and backed up, from an inventory of the node's data and the gaps of `lib/stages`.
 *
 * @module
 */
export { CopyTracker } from "./copy_tracker.ts";
export type { NodeVerdict } from "./fleet/node_verdict.ts";
export { type Line, type Overview, vaultLineName } from "./line.ts";
export { lineKey, linesOf, passesCheck, unsentStages, type WaitResult } from "./outcomes.ts";
export type { Problem, Problems } from "./problems.ts";
export { readOverview } from "./read_overview.ts";

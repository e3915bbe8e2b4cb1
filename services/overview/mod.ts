/**
 * One verdict on whether all is in sync and backed up, from an inventory of the node's data and the gaps of `lib/stages`.
 *
 * @module
 */
export type { Line, Overview } from "./line.ts";
export { copiesAwaited, copiesDone, isAway, lineKey, linesOf, passesCheck, unsentLines } from "./outcomes.ts";
export { staleVolumes } from "./stale_volumes.ts";
export type { Problem, Problems } from "./problems.ts";
export { readOverview } from "./read_overview.ts";

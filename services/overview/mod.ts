/**
 * One verdict on whether all is in sync and backed up, from the gaps of `lib/stages`.
 *
 * @module
 */
export type { Line, Overview } from "./line.ts";
export type { Problem, Problems } from "./problems.ts";
export { readOverview } from "./read_overview.ts";

/**
 * Applies logged operations to documents and index, in transactions.
 *
 * @module
 */
export { Checkpoints } from "./checkpoints.ts";
export { Incarnation } from "./incarnation.ts";
export { type AppliedBatch, LoggedOperations } from "./logged_operations.ts";
export { Transactions } from "./transactions.ts";
export { UnsettledWrites } from "./unsettled_writes.ts";

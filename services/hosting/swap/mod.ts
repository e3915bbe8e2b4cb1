/**
 * Replaces a running server by another version: swaps, probation, rollback and their history. Also the warm spare.
 * `lib/supervisor/swap_step.ts` decides, and `servers/remote/handover` moves the clients.
 *
 * @module
 */
export { followResolverFiles } from "./follow_resolver_files.ts";
export { checkSwap, obeySwap, ROLLBACK_ORDER, SWAP_ORDER } from "./orders.ts";
export { Swapper } from "./swapper.ts";
export { codeOf } from "./version.ts";
export { prepare, save, type Saved } from "./transfer.ts";
export { copyFolder, StateCopy } from "./state_copy.ts";

/**
 * The state of `/agreed` (files, locks, claims, members, voters), and what ordered blocks do to it. Pure, and the same on every node.
 *
 * @module
 */
export { applyBlocks, applyChange, forbidden } from "./apply.ts";
export { CHANGE, type Change, FILE_BYTES_MAX, payloadOf, type Unnamed } from "./change.ts";
export { beginEra, firstLedger } from "./era.ts";
export { CHECKPOINT, COUNT, HASH, HEADER, REF, SIGNATURE, SUPPORT, type Support, VOTE } from "./fields.ts";
export { isPolicy, KEPT_NAME_CHARS, parentOf, provisionalVersion, sizeOf } from "./files.ts";
export { CLAIMS_MAX, isClaim } from "./leases.ts";
export { type File, type Lease, Ledger, type Member, type Refusal, type Row } from "./ledger.ts";
export {
  BORROW_RULE_SET,
  DROP_RULE_SET,
  keepersOf,
  RULE_SET,
  ruleSetInForce,
  supportText,
} from "./rule_sets.ts";
export type { Context, Rules } from "./rules.ts";
export { isNominated } from "./voters.ts";

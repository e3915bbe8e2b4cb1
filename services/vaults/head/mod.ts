/**
 * The head of a volume in a vault, and a node's memory of it, as data. It loads no cipher.
 *
 * @module
 */
export {
  type Claim,
  claimOf,
  FORMAT,
  type Head,
  HEAD_SCHEMA,
  LACKING_MAX,
  type Numbers,
  paperName,
  RECIPIENTS_MAX,
  type Ref,
  refsOf,
  RELEASED_MAX,
  type Vector,
} from "./head.ts";
export { MEMORY, type Memory, regression } from "./memory.ts";

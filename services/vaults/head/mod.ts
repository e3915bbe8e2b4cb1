/**
 * The head of a volume in a vault, and a node's memory of it, as data. It loads no cipher.
 *
 * @module
 */
export {
  FORMAT,
  type Head,
  HEAD_SCHEMA,
  LACKING_MAX,
  type Numbers,
  paperName,
  RECIPIENTS_MAX,
  type Ref,
  type Vector,
} from "./head.ts";
export { MEMORY, type Memory, regression } from "./memory.ts";

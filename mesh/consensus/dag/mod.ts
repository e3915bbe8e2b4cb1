/**
 * Signed blocks and their GHOSTDAG order (docs/design/finality.md). Pure: hashing and signing are arguments.
 *
 * @module
 */
export {
  type Block,
  blockFault,
  endorsementText,
  headerOf,
  isEquivocation,
  PARENTS_MAX,
  PAYLOAD_LENGTH_MAX,
  type Ref,
  refOf,
  signBlock,
} from "./block.ts";
export type { Crypto, Signer } from "./crypto.ts";
export { Dag, type Ordered } from "./dag.ts";

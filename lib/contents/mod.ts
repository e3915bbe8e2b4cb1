/**
 * One model of where a volume's contents live. Code that reads or deletes contents asks here who can supply them, and
 * whether a holder has the last copy, so that it need not combine the flags of thin, bounded and on-demand copies itself.
 * All of it is pure. docs/design/storage.md#where-contents-live has the table.
 *
 * @module
 */
export {
  canSupply,
  type Held,
  type Holder,
  isLastCopy,
  isLastCopyOfVersion,
  isThin,
  type Need,
  suppliersOf,
} from "./holders.ts";
export { fetchesByItself, heldBy, mayHaveLost, type StorageMode, storesEverything } from "./storage_mode.ts";

/**
 * Creates a new replica of a volume from an existing one, and verifies what it receives.
 *
 * @module
 */
export {
  type Cloned,
  type CloneOptions,
  type CloneProgress,
  type Holders,
  receiveClone,
  type Source,
} from "./clone.ts";
export { restoreClone } from "./restore_clone.ts";
export type { Holder } from "./swarm.ts";
export { fileTotalsIn, type LackingFiles, lackingIn } from "./lacking_contents.ts";

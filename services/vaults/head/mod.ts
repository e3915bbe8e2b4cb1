/**
 * The head of a volume in a vault, and a node's memory of it, as data. It loads no cipher.
 *
 * @module
 */
export {
  type Claim,
  claimOf,
  FORMAT,
  formatOf,
  type Head,
  HEAD_SCHEMA,
  LACKING_MAX,
  machineOf,
  metadataOf,
  type Numbers,
  paperName,
  partsOfArchive,
  RECIPIENTS_MAX,
  refsOf,
  RELEASED_MAX,
  type Vector,
} from "./head.ts";
export { mayReadFrom, MEMORY, type Memory, regression } from "./memory.ts";
export {
  type Archive,
  type ArchiveClock,
  longestRetention,
  POINT,
  type Point,
  type RetentionDays,
} from "./archive.ts";
export {
  guestRefusal,
  type KnownPapers,
  mayAdminister,
  paperSuspects,
  withoutGuestSettings,
} from "./guests.ts";
export { checkNoOtherSource, takenOverBy, takenOverText } from "./source.ts";
export { copiesOf, type Ref } from "./fields.ts";
export { type Readiness, unreadyNodes, upgradeRefusal } from "./readiness.ts";
export { type Damage, damageText } from "./damage.ts";
export type { ScrubProgress } from "./memory.ts";

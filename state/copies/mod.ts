/**
 * A replica's exchanges with its peers, in the state Worker: sync sessions, clones, state merges and
 * on-demand fetching.
 *
 * @module
 */
export { CHOICE, ReplicaWriter } from "./replica_writer.ts";
export {
  CONTENTS,
  type ContentsChoice,
  type ExchangeEvent,
  type ExchangeRequest,
  type Next,
  nextStep,
  type Step,
  UNMERGEABLE_FORK,
  UNMERGEABLE_ROLLBACK,
  type VaultRejoin,
} from "./exchange_messages.ts";
export { Eviction } from "./eviction.ts";
export { ExchangeSessions } from "./exchange_sessions.ts";
export { removeRejoin } from "./rejoin.ts";
export { type Head, packFrom, type PackPosition, parseHead, parsePack, STATE } from "./state_messages.ts";
export { agreedColumns, CLONED, EXCHANGED_COLUMNS } from "./exchange_format.ts";
export { CLONED_META, StateSource } from "./state_source.ts";
export { REPLAYED_VERSION, versionsToReserve } from "./replay.ts";

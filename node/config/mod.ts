/**
 * `lux9.yaml`: its schema, the edits of commands, its generations, and their one owner.
 *
 * @module
 */
export { ADDRESS_RANGE_PROBLEM, parseAddressRange } from "./schema/address_range.ts";
export { type Allow, type Allowance, grantedPaths, principalOf, rightsOf } from "./schema/allow.ts";
export {
  type Config,
  type ConfigKeys,
  type ConfigWith,
  type ExportConfig,
  exportsOutside,
  KEYS,
  type MountConfig,
  parseConfig,
  readConfig,
  refusal,
  type RetentionConfig,
  textOf,
} from "./schema/config.ts";
export { CONFIG_BYTES_MAX } from "./schema/config_file.ts";
export { Configuration, DECLARATION_NAME, endOfTrial } from "./configuration.ts";
export { unshare } from "./edits/aliases.ts";
export { grantedIn, withdrawnIn } from "./edits/allow.ts";
export { httpAddedIn } from "./edits/http.ts";
export { EditedList, withSection } from "./edits/list.ts";
export { editedMap } from "./edits/map.ts";
export { mountedIn, unmountedIn, withMount } from "./edits/mounts.ts";
export { retentionIn, retentionOf, undeclaredIn } from "./edits/retention.ts";
export { serverIn, serverRemovedIn } from "./edits/servers.ts";
export { subscriptionSetIn, unsharedIn, unsubscribedIn } from "./edits/subscriptions.ts";
export { sourcesAt, withoutExportsOfVolume } from "./ended_exports.ts";
export { restoredRights, shareLine } from "./restored_rights.ts";
export { type Generation, Generations } from "./generations.ts";
export { type HttpListen, type HttpTls, parseHttpListen } from "./schema/http_listen.ts";
export { formatListen, type Listen, parseListen } from "./schema/listen.ts";
export { codeIndex, SERVER_ENTRY, SERVER_NAME, type ServerEntry } from "./schema/server_entry.ts";
export { startingConfig } from "./starting_config.ts";
export type { Change, ConfigurationStatus, Outcome } from "./types.ts";
export {
  isolatedMounts,
  namedParts,
  type PartServer,
  type PartServers,
  type WantedServer,
  wantedServers,
} from "./schema/wanted_servers.ts";
export { keepAdditions } from "./kept_additions.ts";
export { keepWithdrawals } from "./kept_withdrawals.ts";

/**
 * `lux9.yaml`: its schema, the edits of commands, its generations, and their one owner.
 *
 * @module
 */
export { ADDRESS_RANGE_PROBLEM, type AddressRange, parseAddressRange } from "./address_range.ts";
export { type Allow, type Allowance, grantedPaths, principalOf, rightsOf } from "./allow.ts";
export {
  type Config,
  type ConfigKeys,
  type ConfigWith,
  type ExportConfig,
  exportsOutside,
  KEYS,
  type MeshConfig,
  type MountConfig,
  parseConfig,
  readConfig,
  refusal,
  type RetentionConfig,
} from "./config.ts";
export { CONFIG_BYTES_MAX } from "./config_file.ts";
export { Configuration } from "./configuration.ts";
export { changeLines, generationLines, type ListedGeneration, listGenerations } from "./descriptions.ts";
export {
  DEVICE_ENTRY,
  DEVICE_NAME,
  type DeviceEntry,
  DRIVERS,
  pathOfDevice,
  REGISTER_MAP,
} from "./devices.ts";
export { grantedIn, withdrawnIn } from "./edits/allow.ts";
export { deviceIn } from "./edits/devices.ts";
export { allowedIn, deniedIn, type ExportRights } from "./edits/exports.ts";
export { httpAddedIn } from "./edits/http.ts";
export { folderIn } from "./edits/folders.ts";
export { EditedList, withSection } from "./edits/list.ts";
export { localIn } from "./edits/local.ts";
export { mountedIn, unmountedIn } from "./edits/mounts.ts";
export { quotaIn } from "./edits/quotas.ts";
export { retentionIn, retentionOf, undeclaredIn } from "./edits/retention.ts";
export { serverIn, serverRemovedIn } from "./edits/servers.ts";
export { subscriptionSetIn, unsubscribedIn } from "./edits/subscriptions.ts";
export { Generations } from "./generations.ts";
export { type HttpListen, type HttpTls, parseHttpListen } from "./http_listen.ts";
export { formatListen, type Listen, parseListen } from "./listen.ts";
export { PACKAGE_KEYS, packageFolder, type Pin, PIN_FILE, pinIn, REGISTRY_NAME } from "./package_pins.ts";
export { type Answer, answerRequest, parseRequest, type Request } from "./requests.ts";
export { codeIndex, SERVER_ENTRY, SERVER_NAME, type ServerEntry } from "./server_entry.ts";
export { startingConfig } from "./starting_config.ts";
export { answerWithoutNode } from "./stopped_node.ts";
export type { Change } from "./types.ts";
export {
  isolatedMounts,
  namedParts,
  type PartServer,
  type PartServers,
  type WantedServer,
  wantedServers,
} from "./wanted_servers.ts";

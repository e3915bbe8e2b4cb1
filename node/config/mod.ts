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
export { Configuration, startingConfig } from "./configuration.ts";
export { changeLines, generationLines, type ListedGeneration, listGenerations } from "./descriptions.ts";
export {
  DEVICE_ENTRY,
  DEVICE_NAME,
  type DeviceEntry,
  DRIVERS,
  pathOfDevice,
  REGISTER_MAP,
} from "./devices.ts";
export { grantedIn, withdrawnIn } from "./edit_allow.ts";
export { deviceIn } from "./edit_devices.ts";
export { allowedIn, deniedIn, type ExportRights } from "./edit_exports.ts";
export { httpAddedIn } from "./edit_http.ts";
export { folderIn } from "./edit_folders.ts";
export { EditedList, withSection } from "./edit_list.ts";
export { localIn } from "./edit_local.ts";
export { mountedIn, unmountedIn } from "./edit_mounts.ts";
export { quotaIn } from "./edit_quotas.ts";
export { retentionIn, retentionOf, undeclaredIn } from "./edit_retention.ts";
export { serverIn, serverRemovedIn } from "./edit_servers.ts";
export { subscriptionSetIn, unsubscribedIn } from "./edit_subscriptions.ts";
export { Generations } from "./generations.ts";
export { type HttpListen, type HttpTls, parseHttpListen } from "./http_listen.ts";
export { formatListen, type Listen, parseListen } from "./listen.ts";
export { PACKAGE_KEYS, packageFolder, type Pin, PIN_FILE, pinIn, REGISTRY_NAME } from "./package_pins.ts";
export { PART_NAMES, partServers } from "./part_servers.ts";
export { type Answer, answerRequest, parseRequest, type Request } from "./requests.ts";
export { codeIndex, SERVER_ENTRY, SERVER_NAME, type ServerEntry } from "./server_entry.ts";
export { answerWithoutNode } from "./stopped_node.ts";
export type { Change } from "./types.ts";
export { isolatedMounts, type WantedServer, wantedServers } from "./wanted_servers.ts";

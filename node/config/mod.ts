/**
 * What a node is told to do: `lux9.yaml` and listeners.
 *
 * @module
 */
export { changeConfig } from "./change_config.ts";
export {
  type Config,
  type ConfigKeys,
  type ConfigWith,
  type ExportConfig,
  KEYS,
  type MeshConfig,
  type MountConfig,
  parseConfig,
  readConfig,
  refusal,
  type RetentionConfig,
} from "./config.ts";
export { allowedIn, deniedIn, type ExportRights } from "./edit_exports.ts";
export { localIn } from "./edit_local.ts";
export { mountedIn, unmountedIn } from "./edit_mounts.ts";
export { retentionIn, retentionOf } from "./edit_retention.ts";
export { type HttpListen, type HttpTls, parseHttpListen } from "./http_listen.ts";
export { formatListen, type Listen, parseListen } from "./listen.ts";

/**
 * File servers in confined processes of their own: the key `servers` of lux9.yaml, and mounts with `isolated: true`.
 *
 * `HostedServers` follows the configuration. Each `HostedServer` is a supervised child with one `ServerInstance` at a time,
 * and a file server that outlives these instances.
 *
 * @module
 */
export { answerControl } from "./control.ts";
export type { DeviceRow } from "./device_control.ts";
export { HostedServers } from "./hosted_servers.ts";
export { grantRules } from "./tree_grants.ts";
export type { NetChannel } from "./net_channel.ts";
export { foldersOf } from "./server_home.ts";

/**
 * The layout of a node's tree: the mounts of `lux9.yaml`, their file servers, and the top-level paths of services.
 *
 * @module
 */
export { isServerAway, RETRY_MS } from "./absent_sources.ts";
export { addOrAwait } from "./awaited_member.ts";
export { isBelow } from "./entries.ts";
export { FileServers } from "./file_servers.ts";
export { type DataSource, mountDefault, MountPlan, type VolumeMounts } from "./mount_plan.ts";
export { type TopPath, TopPaths } from "./top_paths.ts";
export { SERVED_DISKS } from "./served_disks.ts";

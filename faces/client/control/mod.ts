/**
 * Commands a node through its control files, and reads why a request failed.
 *
 * @module
 */
export { type LoggedError, readErrors, reasonOfReply, reasonOnPath } from "./error_log.ts";
export { ask, order } from "./order.ts";
export { askServers, type ServerRow } from "./servers.ts";
export { checkSnapshot, insideOf, restoreSnapshot, type Snapshot, snapshotsOf } from "./snapshots.ts";
export { purgeOf, usageOf, volumeOf, volumesOf, type VolumeStatus } from "./volume_status.ts";

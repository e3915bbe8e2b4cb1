/**
 * The volumes that a mesh shares, and this node's replicas of them: subscribing, the first copy, status.
 * `mesh/replication/anti_entropy/mod.ts` describes the layers from here down to the store.
 *
 * @module
 */
export { MeshVolumes } from "./mesh_volumes.ts";
export type { CopyStatus, VolumeStatus } from "./status.ts";
export type { VolumeHost } from "./volume_host.ts";

export type { MeshVolume } from "./mesh_volume.ts";
export type { Occasion } from "./declared_shares.ts";

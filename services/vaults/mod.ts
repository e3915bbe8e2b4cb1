/**
 * A node's vaults: it keeps them up to date, restores from them, and is one itself if it has that role.
 *
 * @module
 */
export type { VaultRow } from "./vault_row.ts";
export { NodeVaults } from "./node_vaults.ts";
export type { VaultPlan } from "./control/add_vault.ts";
export type { FoundBackup, FoundBackups } from "./control/find_backups.ts";
export type { RestoreRow } from "./restores.ts";
export { volumeHost } from "../mesh/volume_host.ts";
export { Buckets } from "./buckets.ts";

export type { BoundPlan } from "./cache/caches.ts";

export { SpareWorker } from "./job/mod.ts";
export type { HolderChange, Loss } from "./guard/changes.ts";
export { configWarnings } from "./guard/config_warnings.ts";
export { removalLossesAtRest } from "./guard/stopped_node.ts";

/**
 * A node: its tree, put together from parts, and the clients that it serves.
 *
 * @module
 */
export { returnLargeBuffers, returnMemory } from "../node/free_memory.ts";
export { type NodeOptions, type RunningNode, startNode } from "./node.ts";
export { loadMesh } from "./mesh/load_mesh.ts";
export type { AllowedNode, Attestation, MemberStatus, MeshStatus, VolumeStatus } from "./mesh/mod.ts";
export type { Difference, Draft, Explanation, Report } from "./policies/mod.ts";
export type { OfferLine } from "./cpu/mod.ts";
export type { DeviceRow } from "./hosting/mod.ts";
export { SERVICE_KEYS } from "./list.ts";
export { buildTree, type Tree, type TreeOptions } from "./tree.ts";
export type { ProcStatus } from "./proc/mod.ts";
export type { Plan as VaultPlan, RestoreRow, VaultRow } from "./vaults/mod.ts";

/**
 * The facts that a backup needs about a folder beyond its volume: the owners and ACLs, which sync does not carry, and the files that are left out.
 *
 * @module
 */
export { Disk } from "../disk/disk.ts";
export { type LocalRights, readRights } from "./read_rights.ts";
export { RestoredRightsWriter } from "./restored_rights.ts";

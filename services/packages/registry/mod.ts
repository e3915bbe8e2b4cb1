/**
 * Packages of translators, servers and drivers in a signed repository, and the rights that they ask for. Importing this loads
 * tuf-js.
 *
 * @module
 */
export { fetchPackage, findPackage, packagesIn, publishPackage, withdrawPackage } from "./registry.ts";
export { type Listed, type Package, readPackage, SERVER_PACKAGE } from "./package.ts";
export { addedRights, rightLines, type Rights, updatedRights } from "./rights.ts";

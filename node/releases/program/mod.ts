/**
 * The files that make up an installed Lux9, and their digest. Bundles, packages, images and attestation all take this one list.
 *
 * @module
 */
export {
  DIST,
  editedSources,
  isInDist,
  runsBundled,
  runsFromDist,
  SOURCE_HASHES,
} from "./bundled_modules.ts";
export { ownInstallation, PACKAGE_FOLDER, packedBy, packedFiles, pathsBelow } from "./packed_files.ts";
export { isProgramFile, ProgramFiles, programOf } from "./program_files.ts";

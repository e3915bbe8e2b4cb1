/**
 * The folder of a node on this machine: what stands where in it, and who has it. Commands look at it where no node runs.
 *
 * @module
 */
export { auditFolder, httpFolder, isInMesh, modulesFolder, socketOf } from "./folder.ts";
export { holderOf, isHeldBy } from "./lock.ts";
export { prepareHome, prepareSocketFolder } from "./prepare_home.ts";
export { takeHome, type Taken } from "./take_home.ts";
export {
  checkVolumeName,
  keyFileOf,
  removeCloning,
  removeVolume,
  VOLUME_NAME,
  VOLUME_NAME_PROBLEM,
  volumeFolder,
  volumesIn,
} from "./volume_folders.ts";

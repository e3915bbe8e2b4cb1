/**
 * A node's home: its layout and its lock. Commands use it while no node runs.
 *
 * @module
 */
export {
  adminSocketOf,
  auditFolder,
  httpFolder,
  isInMesh,
  modulesFolder,
  NAMES_WITHOUT_SERVICE,
  socketOf,
  versionsFolder,
} from "./folder.ts";
export { holderOf, isHeldBy, keeperOf, lockHome } from "./lock.ts";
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
export { treeName } from "./tree_name.ts";

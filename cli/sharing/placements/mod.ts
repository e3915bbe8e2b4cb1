/** Folders of the machine that show a volume: `--in-place` of `lux9 share` and `subscribe` (docs/design/folders.md#sharing-in-place). */
export {
  adviceFor,
  isMounted,
  mountPlacements,
  pathOfVolume,
  restoreCommand,
  unmountPlacements,
} from "./mounting.ts";
export { isCommitted, markShared, readPlacements } from "./placements.ts";
export {
  adoptFolder,
  checkAdoptable,
  checkFolderUnignored,
  isShared,
  replaceFolder,
} from "./replace_folder.ts";
export { placementToRestore, restoreFolder } from "./restore_folder.ts";
export { homeForPlacement, placementOf, removeShownFolder, whileUnmounted } from "./shown_folder.ts";

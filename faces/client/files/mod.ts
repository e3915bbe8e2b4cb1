/**
 * Operations by path on a tree, for faces that think in whole files. It is a 9P client: the node decides who may do what.
 *
 * @module
 */
export { isUserAttribute, readAttributes } from "./attributes.ts";
export { checkCondition, type Condition, ConditionFailed, inTurn, matches } from "./condition.ts";
export { Files } from "./files.ts";
export { type FileInfo, infoOf, isRacyTag, isSameTag } from "./info.ts";
export type { OpenFile } from "./open_file.ts";
export { isPartName, type PartJournal } from "./part.ts";
export { isOutput } from "./transfer.ts";
export { type Contents, Draft, SaveRefused } from "./write.ts";
export { LIKELY_CONTROL_PATHS, unsearchedPaths } from "./unsearched_paths.ts";
export { isEvicted } from "./evicted.ts";

/**
 * Reads which translators a node has.
 *
 * @module
 */
export {
  BUILT_IN,
  checkName,
  exists,
  folderOf,
  modulesOf,
  noTranslators,
  notThere,
  type Origin,
  originOf,
  type Status,
  statusOf,
  TRANSLATORS,
  TRANSLATORS_CTL,
} from "./status.ts";
export {
  askPublishers,
  type Delivery,
  differenceLines,
  type ModuleVersion,
  type Outcome,
  OUTCOME_STATES,
  type VersionDifference,
  versionDifferences,
} from "./publishers.ts";

/**
 * Shared by `lux9 release` and `lux9 registry`: a repository's keys and place, and the commands `init`, `refresh` and `rekey`.
 *
 * @module
 */
export { defineInit } from "./init.ts";
export {
  dateText,
  fingerprintOf,
  placeOf,
  publishing,
  type PublishOptions,
  reasonOption,
  type RepositoryKind,
  sourceAt,
  withPublishOptions,
} from "./publishing.ts";
export { defineRefresh, defineRekey } from "./renew.ts";

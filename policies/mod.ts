/**
 * Who may do what: one pure function.
 *
 * @module
 */
export { type Export, isLog, isOnTheWay, namesOnTheWay } from "./exported.ts";
export { GlobIndex, literalOf, sampleOf, splitPath, stemOf } from "./glob.ts";
export { type FolderView, withCopyPaths } from "./copy_paths.ts";
export { may } from "./may.ts";
export { ANY_NAME, Policy } from "./policy.ts";
export { Access, accessAt, eventInScopes } from "./scopes.ts";
export { type Position, Zone } from "./position.ts";
export {
  type Action,
  ACTIONS,
  concerns,
  type Decision,
  decisionOf,
  EVERYONE,
  governs,
  guestRole,
  type Roles,
  type Rule,
  type Subject,
} from "./rule.ts";

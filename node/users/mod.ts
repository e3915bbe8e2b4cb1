/**
 * The users and groups that a node knows, and who a client is to it.
 *
 * @module
 */
export { ChangingUsers } from "./changing_users.ts";
export { delegatedUname, delegatedUser } from "./delegation.ts";
export {
  isDirectOwner,
  isOwnerByName,
  isUnscopedOwner,
  requireDirectOwner,
  requireUnscopedOwner,
  unscopedOwnerFile,
} from "./owner_only.ts";
export { processClaim, processUser } from "./process_user.ts";
export { dataFolder, userFolder, withUserFolder } from "./user_folder.ts";
export {
  type AuthMode,
  hasUser,
  loadUsers,
  machinePrincipals,
  type Users,
  type UsersConfig,
} from "./users.ts";

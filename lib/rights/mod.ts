/**
 * A file's rights: its owner, group, mode bits, ACLs and capabilities. These pure rules decide what a restored file gets if its
 * rights are unknown, or cannot all be set. Nobody but the restoring user may gain access by that.
 *
 * @module
 */
export {
  ACCESS_ACL,
  aclForFormerOwner,
  aclGrantsFor,
  CAPABILITY,
  DEFAULT_ACL,
  type FileRights,
  forOtherGroup,
  isAcl,
  isPrivileged,
  modeAfterChange,
  modeForAnyGroup,
  modeWithMask,
  modeWithoutAcl,
  withoutPrivileges,
} from "./file_rights.ts";
export { isSystemXattr, permissionsOf } from "./access_list.ts";

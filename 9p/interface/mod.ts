/**
 * The helpers of the interface `FileServer`, without the engine and the client: for code that a command or a Worker loads
 * at its start.
 *
 * @module
 */
export { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
export { formatIdentity, IDENTITY_XATTR, isRelayedFileSystem, machineIdentity } from "../identity.ts";
export { bytesOfName, bytesOfPath, nameOfBytes, pathOfBytes } from "../name_bytes.ts";
export { NOBODY } from "../principal.ts";
export { canWrite, O, pathOfText, Qt, S } from "../qid.ts";
export { plainAttr, plainStatfs, primaryGroup, then } from "../server/file_server.ts";
export { checkName } from "../server/dialects/names.ts";
export { FLOCK_OWNER } from "../server/locks/holder.ts";
export { LockTable, LockType } from "../server/locks/lock_table.ts";
export { qidType } from "../server/modes.ts";
export {
  ACCESS_XATTR,
  answerSeek,
  checkListable,
  MOUNT_XATTR,
  SOURCE_XATTR,
  UPTIME_XATTR,
} from "../xattrs.ts";

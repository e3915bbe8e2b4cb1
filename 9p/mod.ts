/**
 * 9P2000, 9P2000.u and 9P2000.L: the messages, the engine that serves a tree to clients, and the client.
 * docs/reference/library.md has an example of both ends.
 *
 * @module
 */
export { errnoOfPhrase } from "./errno_of_phrase.ts";
export { phraseOf } from "./phrases.ts";
export { Errno, type ErrnoName, errnoName } from "../os/mod.ts";
export { errnoOf, NineError, reasonOf, withoutStack } from "../os/mod.ts";
export { bytesOfName, bytesOfPath, nameOfBytes, pathOfBytes } from "./name_bytes.ts";
export {
  formatIdentity,
  type Identity,
  IDENTITY_XATTR,
  isRelayedFileSystem,
  isSameFile,
  machineIdentity,
  parseIdentity,
} from "./identity.ts";
export {
  type CachingContext,
  DURABLE_XATTR,
  type Invalidation,
  INVALIDATIONS_PATH,
  type MountedServer,
  parseInvalidation,
  VIEW_CTIME_NSEC,
  type Watch,
  WATCHED_XATTR,
  type Watcher,
} from "./invalidation.ts";
export {
  ABSENT_XATTR,
  answerSeek,
  checkListable,
  CONTENT_XATTR,
  DISK_FREE_XATTR,
  MESSAGES_XATTR,
  OTHERS_CHANGE_XATTR,
  type OthersChange,
  REACHED_BY_XATTR,
  READS_XATTR,
  seekXattr,
  UPTIME_XATTR,
  type Whence,
} from "./xattrs.ts";
export {
  CHECKING_SUFFIX,
  FLOCK_OWNER,
  GAP_PROBE,
  holderOf,
  isOfCheckingMount,
  newMark,
} from "./server/locks/holder.ts";
export { GRACE_MS, type LockJournal, type LockRecord } from "./server/locks/lock_grace.ts";
export { type Lock, LockTable, LockType, type OutsideLocks } from "./server/locks/lock_table.ts";
export { NOBODY, NONUNAME, Principals } from "./principal.ts";
export { canRead, canWrite, O, pathOfText, type Qid, Qt, S, type U64 } from "./qid.ts";
export type {
  Attr,
  Change,
  Created,
  Creation,
  Entry,
  Export,
  FileLocks,
  FileServer,
  LockRequest,
  MaybePromise,
  Principal,
  RequestContext,
  Scope,
  StatFs,
  Timestamp,
  User,
} from "./server/file_server.ts";
export type { ForwardingContext } from "./server/forwarding.ts";
export type { Lent } from "./server/lent.ts";
export { plainAttr, plainStatfs, primaryGroup } from "./server/file_server.ts";
export { then } from "./then.ts";
export {
  type Account,
  Accounts,
  type Gate,
  type GateClient,
  type GateQueue,
  type Job,
} from "./server/accounts.ts";
export { Connection } from "./server/transport/connection.ts";
export type { Duplex } from "./server/transport/duplex.ts";
export { Engine, type EngineOptions, type ErrorReport } from "./server/engine.ts";
export type { FidStream } from "./server/fid.ts";
export type { Listener } from "./server/session.ts";
export { SplicedListing } from "./server/spliced_listing.ts";
export { type DirectSession, directSession } from "./server/direct/mod.ts";
export { Service } from "./server/service.ts";
export { checkName, checkNewName } from "./server/dialects/names.ts";
export { major, makedev, minor, qidType } from "./server/modes.ts";
export { type Address, formatAddress, parseAddress, PORT_9P } from "./address.ts";
export { type Codec, codecOf, HEADER_BYTES, typeName } from "./wire/codec.ts";
export { type Dialect, DIALECTS } from "./wire/field.ts";
export type { Message, MessageName } from "./wire/messages.ts";
export { Reader } from "./wire/reader.ts";
export * from "./client/mod.ts";
export { Descriptor } from "./server/eager/descriptor.ts";
export { askLinkFacts, LINK_XATTR, type LinkFacts, staysBelow } from "./link_facts.ts";
export { linkText, realPath } from "./client/resolve.ts";
export { checkCopiedLink } from "./client/copy/copied_link.ts";

/** The part of mod.ts that a short command needs: the client, without the server, copying, or any `node:` module. */
export { ALLOW_STALE_SUFFIX, formatAddress, MAX_READ_SUFFIX, parseAddress } from "./address.ts";
export {
  BORROW_KEYS_MAX,
  BORROW_VARIABLE,
  borrowKeysIn,
  BORROWS_CTL_PATH,
  BORROWS_MOUNT_PATH,
  type BorrowStatus,
  isBorrowKey,
  type MountAnswer,
  type MountQuestion,
} from "./borrowing.ts";
export { RemoteFile } from "./client/remote_file.ts";
export { namesOf, pathOf, splitPath } from "./client/path.ts";
export { pieces } from "./client/reading.ts";
export { Tree } from "./client/tree.ts";
export { writeAll } from "./client/writing.ts";
export { isSameFile } from "./identity.ts";
export { pathOfBytes } from "./name_bytes.ts";
export { NONUNAME, Principals } from "./principal.ts";
export { phraseOf } from "./phrases.ts";
export { O, Qt, S } from "./qid.ts";
export { NEW_DIRECTORY_MS, SERIAL_FILE_NAME, SERIAL_XATTR, VIEW_CTIME_NSEC } from "./invalidation.ts";
export { Reader } from "./wire/reader.ts";
export { Writer } from "./wire/writer.ts";
export {
  BATCH_BYTES_MAX,
  BATCH_XATTR,
  BULK_XATTR,
  mayTakeMessages,
  MESSAGE_BYTES_MAX,
  READS_XATTR,
} from "./xattrs.ts";
export { copiedMode, looksComputed, STORED_PATH_MIN } from "./looks_computed.ts";
export { staysBelow } from "./link_facts.ts";
export { linkText } from "./client/resolve.ts";

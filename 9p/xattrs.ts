/** Extended attributes by which a mount asks what 9P has no message for, and the limit that keeps stored ones listable. */
import { NineError } from "../os/mod.ts";
import { bytesOfName } from "./name_bytes.ts";
import { type Qid, Qt } from "./qid.ts";

/**
 * How a file without a version is read. It is in no list.
 * - `finite`: each open has fixed contents, at fixed offsets.
 * - `waiting`: a read waits for the next bytes of this open file. A mount may read ahead.
 * - `stream`: a true stream, such as a connection or a serial line. Offsets mean nothing, a write goes on while a read waits,
 *   and a mount reads only when a program asks.
 * - `queue`: messages, each acknowledged by the read behind it. Only the first read waits. Nobody may read ahead.
 * - `endless-queue`: the same, but any read may wait, and the file has no end.
 */
export const READS_XATTR = "user.lux9.reads";

/** A file has this attribute if each write to it is one message, which a client must not split. It is in no list, and empty unless the file's volume has a bound. */
export const MESSAGES_XATTR = "user.lux9.messages";

/** After a Txattrwalk to it, the fid's clunk counts as a lost connection, and so stores no draft. The answer is ENODATA. */
export const DISCARD_XATTR = "lux9.discard";

/** Txattrwalk to it makes a fid of the same directory, by which a rename replaces no file. The answer has the size 1. */
export const NO_REPLACE_XATTR = "lux9.noreplace";

/**
 * The permissions that the calling user has on a file, as one octal digit with the bits of access(2).
 * It is for local users other than the node's owner, and does not appear when attributes are listed.
 */
export const ACCESS_XATTR = "lux9.access";

/** Equal for two files of a node's tree if they lie in one mount, such as a served folder or a volume. It is in no list. */
export const MOUNT_XATTR = "lux9.mount";

/**
 * Words that stand for what feeds a file's path: its mounts, its volume, and a directory's counterparts in synced folders. They
 * outlast saves and restarts. It is in no list.
 */
export const SOURCE_XATTR = "lux9.source";

/** No message is longer. */
export const MESSAGE_BYTES_MAX = 64 * 1024;

/** Whether a file may have `MESSAGES_XATTR`. Stored files are not asked. */
export function mayTakeMessages({ type, version }: Qid): boolean {
  return version === 0 || (type & Qt.APPEND) !== 0;
}

/**
 * Names in the server's root through which this file can be read or changed too, a line each. A borrow of the file holds back
 * their users. It is in no list.
 */
export const REACHED_BY_XATTR = "user.lux9.reached-by";

/** With a qid.version behind it: what other copies of a volume did to a file's contents since that version. It is in no list. */
export const OTHERS_CHANGE_XATTR = "lux9.others@";
/** `continued`: the file still has what this node wrote last, at the same place. */
export type OthersChange = "none" | "continued" | "replaced";

/**
 * Of a file whose old contents keep their room when it is overwritten: the bytes that the disk has left for new contents,
 * in decimal. Unlike statfs, it leaves quotas out. It is in no list.
 */
export const DISK_FREE_XATTR = "lux9.free";

/**
 * Of a file whose answered writes outlive the server's process: the seconds since its machine started, in decimal. A client that
 * has connected again learns from it that no power loss has taken its writes. It is in no list.
 */
export const UPTIME_XATTR = "lux9.uptime";

/** Txattrwalk to it makes a fid that is a stream of requests for the files below a directory. It is in no list. */
export const BULK_XATTR = "lux9.bulk";

/**
 * A file has this attribute while some of its contents are only on other nodes, and a directory while that is so for any file of
 * its volume. It is empty, and in no list.
 */
export const ABSENT_XATTR = "user.lux9.absent";

/** Of a volume's file: the descriptor of its contents in hex, which all copies share. Empty while writes are unsettled. It is in no list. */
export const CONTENT_XATTR = "lux9.content";

/** SEEK_DATA and SEEK_HOLE of lseek(2). */
export type Whence = "data" | "hole";

/** XATTR_LIST_MAX of Linux: listxattr(2) fails for a file with more, bytes. */
const LIST_BYTES_MAX = 64 * 1024;
const NAME_BYTES_MAX = 255;
const SEEK = /^user\.lux9\.seek\.(data|hole)@(\d{1,16})$/;
const utf8 = new TextEncoder();

/** The attribute whose value is the result of lseek(2), in decimal. It is in no list. */
export function seekXattr(whence: Whence, offset: number): string {
  return `user.lux9.seek.${whence}@${offset}`;
}

/**
 * The value of a `seekXattr`; undefined for other names. `find` gives the first offset of that kind from `offset` on, or
 * undefined where lseek(2) says ENXIO.
 */
export function answerSeek(
  name: string,
  find: (whence: Whence, offset: number) => number | undefined,
): Uint8Array | undefined {
  const [, whence, offset] = SEEK.exec(name) ?? [];
  if (whence === undefined) return undefined;
  // Not an error: each copy of a sparse file ends so, and errors are logged.
  return utf8.encode(`${find(whence as Whence, Number(offset)) ?? "none"}`);
}

/** Throws where Linux could not list or read a file's attributes with one more of that name, and so could not copy the file. */
export function checkListable(names: Iterable<string>, added: string): void {
  const { length } = bytesOfName(added);
  if (length > NAME_BYTES_MAX) {
    throw new NineError(
      "ERANGE",
      `An attribute with a name of ${length} bytes; the limit is ${NAME_BYTES_MAX}`,
    );
  }
  let bytes = utf8.encode(added).length + 1;
  for (const name of names) {
    if (name === added) return;
    bytes += utf8.encode(name).length + 1;
  }
  if (bytes <= LIST_BYTES_MAX) return;
  throw new NineError(
    "ENOSPC",
    `The names of the file's attributes would take ${bytes} bytes, and Linux lists ${LIST_BYTES_MAX}: remove some`,
  );
}

/**
 * Reading `NAME:FROM:JOBS[:contents]` of a computed directory computes many of its files, and tells their outcomes: JSON.
 * A computed file tells its own outcome, with longer contents than fit an ordinary attribute.
 */
export const BATCH_XATTR = "user.lux9.batch";
export const BATCH_BYTES_MAX = 2 * 1024 * 1024;

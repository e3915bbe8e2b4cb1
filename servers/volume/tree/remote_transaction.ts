import { type FileLocks, NineError } from "../../../9p/mod.ts";
import { HEAD_BYTES, isHot, ownAuthor } from "../../../state/store/mod.ts";
import type { Inode } from "./inode.ts";
import type { Dentry } from "./dentry.ts";
import type { VolumeTree } from "./tree.ts";

/** A transaction that goes on writing makes a version at least every 30 seconds. */
const QUIET_SEC = 60;

/** Answers for a database in such a transaction, so that SQLite waits as it does for a local writer. */
export const LOCKED_REMOTELY: FileLocks = {
  lock: ({ type }) => Promise.resolve(type === "unlock"),
  getlock: () => Promise.resolve(undefined),
};

/**
 * Whether a program on another replica seems to be in a transaction of this SQLite database. Its lock does not reach
 * here, so a local program would take it for dead, and roll it back. A wrong clock only shifts the time of protection.
 */
export function isInRemoteTransaction(tree: VolumeTree, dir: Dentry, database: string): boolean {
  const journal = tree.child(dir, `${database}-journal`)?.inode;
  if (!journal?.contents || journal.size === 0) return false;
  const { index } = tree.store;
  const row = index.node(journal.ino);
  if (!row?.author || row.version < journal.version || row.author === ownAuthor(index)) return false;
  const writtenSec = Math.max(journal.mtime.sec, tree.child(dir, database)?.inode.mtime.sec ?? 0);
  return Math.abs(tree.now().sec - writtenSec) < QUIET_SEC && isHot(headOf(tree, journal));
}

/** A file's first bytes. Zeros if they are unreadable: then no program has read them either. */
export function headOf({ store }: VolumeTree, { contents }: Inode): Uint8Array {
  const head = new Uint8Array(HEAD_BYTES);
  try {
    contents!.read(store, 0, head);
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
  }
  return head;
}

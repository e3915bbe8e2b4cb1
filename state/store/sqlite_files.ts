/** The files of an SQLite database that a user keeps in a volume: https://www.sqlite.org/fileformat2.html */

/**
 * The suffixes of a database's companion files: its rollback journal, its write-ahead log (WAL), and the
 * WAL's index.
 */
export const COMPANIONS = ["-journal", "-wal", "-shm"] as const;
export type Companion = typeof COMPANIONS[number];
export const COMPANION_BYTES_MAX = "-journal".length;

/** This many bytes at the start of a file identify its type. */
export const HEAD_BYTES = 20;

/** The size of every database is a multiple of this. */
export const PAGE_BYTES_MIN = 512;

/** SQLite has a write lock on these bytes while it changes the database file itself (SHARED_FIRST and SHARED_SIZE in its os.h). */
export const EXCLUSIVE_LOCK = { start: 0x4000_0002, length: 510 } as const;

const DATABASE_MAGIC = [...new TextEncoder().encode("SQLite format 3\0")];
const JOURNAL_MAGIC = [0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7];
/** The fourth byte tells the byte order of checksums. */
const WAL_MAGIC = [0x37, 0x7f, 0x06];
const WRITE_VERSION_AT = 18;
const WAL_VERSION = 2;

/** Splits `app.db-wal` into `app.db` and `-wal`. Any other name names the database itself. */
export function splitCompanion(name: string): { database: string; suffix: Companion | "" } {
  const suffix = COMPANIONS.find((each) => name.length > each.length && name.endsWith(each)) ?? "";
  return { database: name.slice(0, name.length - suffix.length), suffix };
}

export function hasDatabaseSize(bytes: number): boolean {
  return bytes > 0 && bytes % PAGE_BYTES_MIN === 0;
}

/** Undefined for a file that is not an SQLite database, or is encrypted. */
export function journalModeOf(head: Uint8Array): "wal" | "rollback" | undefined {
  if (!startsWith(head, DATABASE_MAGIC)) return undefined;
  return head[WRITE_VERSION_AT] === WAL_VERSION ? "wal" : "rollback";
}

/** Whether SQLite would apply this journal or log to the database beside it, without checking that the two belong together. */
export function isHot(head: Uint8Array): boolean {
  return startsWith(head, JOURNAL_MAGIC) || startsWith(head, WAL_MAGIC);
}

function startsWith(bytes: Uint8Array, magic: readonly number[]): boolean {
  return magic.every((byte, i) => bytes[i] === byte);
}

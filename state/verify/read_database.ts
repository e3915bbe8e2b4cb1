import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { pathToFileURL } from "node:url";
import { openSqlite } from "../../lib/sqlite.ts";
import { readingDisk } from "../disk/mod.ts";
import { NineError } from "../../os/mod.ts";
import { DATABASE, DATABASE_LOG, readWal } from "../guard/mod.ts";

/** SQLite's WAL index, shared by all connections to the database. */
const SHARED = `${DATABASE}-shm`;
const LOG_HEAD_BYTES = 32;
/**
 * SQLite's primary result codes for companion files that it cannot create or use: READONLY, CANTOPEN and
 * PROTOCOL.
 */
const UNREADABLE: readonly unknown[] = [8, 14, 15];

export interface DatabaseRead extends Disposable {
  readonly db: DatabaseSync;
  /** Whether the database was written meanwhile, so that reads may have mixed old and new pages. */
  isTorn(): boolean;
}

/**
 * Opens a volume's database read-only. SQLite normally needs a WAL and its index beside the database, and
 * fails if it cannot create them. So if the WAL has no commits and no other connection seems open, the
 * database is opened as immutable, which needs neither file.
 */
export function readDatabase(folder: string): DatabaseRead {
  const before = fingerprintOf(folder);
  const isShared = existsSync(`${folder}/${SHARED}`);
  if (!isShared && isWalEmpty(folder) || hasOnlyWalHeader(folder)) return openImmutable(folder, before);
  try {
    return { ...opened(resolve(folder, DATABASE)), isTorn: () => false };
  } catch (thrown) {
    const code = (thrown as { errcode?: number }).errcode;
    if (code === undefined || !UNREADABLE.includes(code & 0xff)) throw thrown;
    // No other connection is open, or SQLite could have read the WAL index. A killed process may have left a
    // WAL without a complete commit.
    if (isWalEmpty(folder)) return openImmutable(folder, before);
    if (isShared) throw thrown;
    throw new NineError(
      "EROFS",
      `${DATABASE_LOG} has changes that can be read only with ${SHARED}, which is missing and cannot be created here: ` +
        "copy the data directory to a folder that you can write to, and check the copy",
    );
  }
}

function openImmutable(folder: string, before: string): DatabaseRead {
  const url = pathToFileURL(resolve(folder, DATABASE));
  url.searchParams.set("immutable", "1");
  return { ...opened(url.href), isTorn: () => fingerprintOf(folder) !== before };
}

function opened(path: string): Omit<DatabaseRead, "isTorn"> {
  const db = openSqlite(path, { readOnly: true });
  try {
    // SQLite reads the file only at the first statement.
    db.prepare("PRAGMA schema_version").get();
    return { db, [Symbol.dispose]: () => db.close() };
  } catch (thrown) {
    db.close();
    throw thrown;
  }
}

/** A fingerprint that changes whenever the database is written. */
function fingerprintOf(folder: string): string {
  return [DATABASE, DATABASE_LOG].map((name) => {
    const found = statSync(`${folder}/${name}`, { bigint: true, throwIfNoEntry: false });
    // An empty WAL counts as none, because it comes and goes.
    return found === undefined || found.size === 0n ? "" : `${found.ino} ${found.size} ${found.mtimeNs}`;
  }).join();
}

/**
 * Whether the WAL has only its header, as when a process was killed just after starting it. Without write
 * access, SQLite retries on such a WAL for ten seconds.
 */
function hasOnlyWalHeader(folder: string): boolean {
  const size = statSync(`${folder}/${DATABASE_LOG}`, { throwIfNoEntry: false })?.size ?? 0;
  return size > 0 && size <= LOG_HEAD_BYTES;
}

/** Whether the WAL has no frame that SQLite would accept. */
function isWalEmpty(folder: string): boolean {
  const disk = readingDisk(folder);
  if (!disk.list("").includes(DATABASE_LOG)) return true;
  const file = disk.open(DATABASE_LOG);
  try {
    return readWal(file, true).frames === 0;
  } finally {
    file.close();
  }
}

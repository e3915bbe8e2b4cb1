/** The names in a volume's folder. */
export const DATABASE = "index.sqlite";
/** SQLite's write-ahead log (WAL). */
export const DATABASE_LOG = `${DATABASE}-wal`;
/** Checksums and parity for the database's pages. */
export const GUARD = "index.guard";
/** Holds blocks of the disk for the time when other programs have filled it. */
export const BALLAST = "ballast";
export const LOG = "log";
export const PACKS = "packs";

/**
 * All files that an SQLite database may have, in the order in which to remove them. The database comes last, so that an
 * interrupted removal leaves no journal without its database.
 */
export function sqlitePaths(database: string): string[] {
  return ["-journal", "-wal", "-shm", ""].map((suffix) => database + suffix);
}

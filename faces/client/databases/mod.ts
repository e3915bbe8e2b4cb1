/**
 * Keeps the files of an SQLite database together, and checks a database before it replaces another.
 *
 * @module
 */
export {
  checkClosed,
  checkCommitted,
  checkNoStrayJournal,
  companionsOf,
  type DatabaseFiles,
  databaseFiles,
  followLinks,
  isOpen,
  isUnchanged,
  renameOver,
  withSuffix,
} from "./database_files.ts";
export { checkIntegrity } from "./integrity.ts";

/**
 * Repairs that only an SQLite database with a rollback journal needs after a merge. `SqliteDatabase` calls them.
 *
 * In this mode, a transaction saves the old pages in `NAME-journal`, overwrites them in the database, and commits by removing
 * or clearing the journal. A journal with saved pages is *hot*: the next reader uses it to roll the database back. A version
 * of the database from the middle of a transaction is therefore corrupt without its own journal. Moving a mismatched journal
 * aside, which is enough for a write-ahead log, would leave such a version under the database's name.
 *
 * @module
 */
export { preferWholeVersion } from "./prefer_whole_version.ts";
export { showWinnersJournal } from "./show_winners_journal.ts";
export { isRollbackConflict, isSuperseded } from "./superseded_conflicts.ts";

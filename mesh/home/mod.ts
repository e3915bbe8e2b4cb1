/**
 * The mesh's files in a home, as far as commands and idle nodes look at them. It loads nothing else of the mesh.
 *
 * @module
 */
export {
  agreedJournal,
  isJournalUsed,
  JOURNAL_FORMAT,
  journalHeader,
  startJournal,
} from "./agreed_journal.ts";
export { keepLeaseEnd, keptLeaseEnds, type LeaseEnd } from "./lease_ends.ts";

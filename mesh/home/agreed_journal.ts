import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

export const JOURNAL_FORMAT = "lux9 agreed 1";
/** More than the first line has, and less than any journal with an entry. */
const UNUSED_BYTES_MAX = 80;

/** The file that holds `/agreed` for this member of a mesh, or for a node without one. */
export function agreedJournal(home: string, member = "alone"): string {
  return join(home, "agreed.d", member.slice(0, 16));
}

/** The first line of a journal names the file's inode and time of birth, so a copy knows that it is one. */
export function journalHeader(path: string): string {
  const { ino, birthtime } = Deno.statSync(path);
  return `${JOURNAL_FORMAT} ${ino} ${birthtime?.getTime() ?? 0}\n`;
}

/** An empty journal tells the founder of a mesh that it has never voted. A missing one could have been lost. */
export function startJournal(path: string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, "", { mode: 0o600 });
  writeFileSync(path, journalHeader(path));
}

export function isJournalUsed(path: string): boolean {
  return (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > UNUSED_BYTES_MAX;
}

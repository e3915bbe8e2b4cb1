/**
 * Decides whether a folder that was joined to an existing backup may become its latest state without a question. The limits are
 * stricter than for everyday deletions, because the files that this folder lacks may never have been in it.
 */

/** How a folder compares with the backup. All numbers count files. */
export interface ContinuationFacts {
  readonly backedUp: number;
  /** The folder has these neither under their name nor under another. */
  readonly lacking: number;
  /** The folder has other contents for these, with an earlier modification time. */
  readonly older: number;
  /** Some file of the folder was modified after the backup's newest file. */
  readonly hasNewerFile: boolean;
}

export type Doubt = "large loss" | "older copy";

const MANY_FILES = 10;

/** Undefined if the folder looks like the one that was backed up, with the work that was done since. */
export function doubtAbout({ backedUp, lacking, older, hasNewerFile }: ContinuationFacts): Doubt | undefined {
  const lost = lacking + older;
  if (lost > backedUp / 2 || lost >= MANY_FILES && lost > backedUp / 20) return "large loss";
  return lost > 0 && !hasNewerFile ? "older copy" : undefined;
}

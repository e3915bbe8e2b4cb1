/**
 * A backup folder usually records deletions without asking. But if it has just been joined to an existing backup, the files that it
 * lacks may never have been in this directory. So its first deletions are guarded, and the index notes that, to outlast a restart.
 */
import type { BaseIndex } from "../bases/base_index.ts";

const KEY = "continuedFiles";

/** Call when the index has the bases of the backup's files. Returns whether there are any. */
export function beginContinuation(index: BaseIndex): boolean {
  const { files } = index.totals();
  if (files > 0) index.setMeta(KEY, String(files));
  return files > 0;
}

/** The number of files that the backup had. Undefined once the first deletions are made, confirmed or undone. */
export function continuedFiles(index: BaseIndex): number | undefined {
  return Number(index.meta(KEY)) || undefined;
}

export function endContinuation(index: BaseIndex): void {
  if (continuedFiles(index) === undefined) return;
  index.setMeta(KEY, "");
  index.commit();
}

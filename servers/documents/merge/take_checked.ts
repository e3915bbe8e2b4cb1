import type { Backend } from "./engine.ts";
import { outlineOf } from "./outline.ts";

/**
 * Runs `take`, which adds somebody's changes to the document, and checks that they come out as they went in. Automerge accepts some
 * malformed changes that it cannot write again. No new client could then load the document.
 */
export function takeChecked(doc: Backend, take: () => void): void {
  const before = doc.getHeads();
  take();
  if (before.length === 0) {
    doc.saveAndVerify();
    return;
  }
  const { hashes, hasMarks } = outlineOf(doc.saveSince(before));
  if (!hashes.every((hash) => doc.getChangeMetaByHash(hash))) {
    throw new Error("a change cannot be written again");
  }
  // Only a load checks the order of marks.
  if (hasMarks) doc.saveAndVerify();
}

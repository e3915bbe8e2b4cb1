import { type Conflict, conflict } from "../conflicts.ts";
import type { Backend, Heads } from "../engine.ts";
import { unseenBy } from "./operations.ts";

/**
 * The conflict of a version in which a removed document has come back although no writer asked for that: through an edit that had not
 * seen the removal, or because an application builds on it. `removals` has the hashes of the document's removals.
 */
export function undoneRemoval(
  doc: Backend,
  heads: Heads,
  removals: ReadonlySet<string>,
  isEditedByApplication: boolean,
): Conflict | undefined {
  const [removal] = heads.filter((hash) => removals.has(hash)).sort();
  if (!removal) return undefined;
  // The dependencies of a change also name its writer's previous change, which the removal may have seen.
  const edits = new Set(heads).difference(removals);
  const isUndone = isEditedByApplication || edits.size > 0 && !unseenBy(doc, [removal]).isDisjointFrom(edits);
  if (!isUndone) return undefined;
  return { ...conflict("kept", removal, [], null), counter: doc.getChangeMetaByHash(removal)!.startOp };
}

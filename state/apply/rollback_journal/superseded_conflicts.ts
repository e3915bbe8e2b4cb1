/**
 * Finds conflict files that hold an outdated step of this replica's own transaction, so that the repair can remove them.
 * Without that, the user would be offered a corrupt database:
 *
 *     A: writes half a transaction, which loses on B
 *     B: writes db again, which makes that conflict file permanent
 *     A: commits
 *     Both show: B's db, A's commit as a conflict file, and the half as another
 */
import { isHot, journalModeOf, sameBytes } from "../../store/mod.ts";
import { type EdgeRow, lostName } from "../../tree/mod.ts";
import type { DatabaseFiles, DatabaseOptions } from "../database_files.ts";

/** Whether the edge shows a conflict file that is a hot rollback journal, or a database that uses rollback journals. */
export function isRollbackConflict({ tree, headOf }: DatabaseOptions, edge: EdgeRow): boolean {
  const originalName = edge.shown && lostName(edge.shown.name);
  if (!originalName) return false;
  const version = edge.version ?? tree.node(edge.node)?.content;
  if (!version || version.size === 0) return false;
  const header = headOf({ size: version.size, content: version.descriptor });
  if (!header) return false;
  return originalName.endsWith("-journal") ? isHot(header) : journalModeOf(header) === "rollback";
}

/**
 * Whether this replica wrote the conflict file's contents, and has since replaced them: none of its files has them any more.
 * Call it before the index shows the merge, while the index still has this replica's own state.
 */
export function isSuperseded(files: DatabaseFiles, { node, version }: EdgeRow): boolean {
  const { index, tree, documents } = files.options;
  const { stamp, descriptor } = version ?? tree.node(node)!.content!;
  if (stamp.author !== documents.author) return false;
  const sameFile = [node, ...index.joinedIds(node)].flatMap((id) => index.inoOf(id) ?? []);
  // An equal file may have been shown in this one's place, and would be removed with it.
  const databases = [files.shown("") ?? [], files.conflictFiles("")].flat();
  const wholeDatabases = databases.filter((ino) => !files.hasJournal(ino));
  return ![...sameFile, ...wholeDatabases].some((ino) => {
    const row = index.node(ino)!;
    return row.nlink > 0 && sameBytes(row.content, descriptor);
  });
}

import type { NodeId } from "../../tree/mod.ts";
import type { DatabaseFiles, Write } from "../database_files.ts";
import { mayBeDatabase } from "./may_be_database.ts";

/**
 * Puts the database's own journal beside it. The merge picks a winner for each file, so the two can have different writers:
 *
 *     A and B: each is in the middle of a transaction on db
 *     Merged:  A's db, B's db-journal, and A's journal as a conflict file
 *     After:   A's db, A's db-journal, and B's journal as a conflict file
 *
 * All other journals are moved aside, so that the right one gets the name without being renamed. A rename would beat its
 * writer's concurrent removal of it, and the returning journal would undo the commit.
 */
export function showWinnersJournal(files: DatabaseFiles, write: Write): void {
  const database = files.shown("");
  const shownJournal = files.shown("-journal");
  const folder = files.nodeOf(files.parent);
  if (database === undefined || shownJournal === undefined || folder === undefined) return;
  if (files.haveOneAuthor(database, shownJournal) || !mayBeDatabase(files, database)) return;
  const name = `${files.name}-journal`;
  const losers = losersOfName(files, folder, name);
  const ownJournal = losers.find((ino) => files.haveOneAuthor(database, ino) && files.isHot(ino));
  if (ownJournal === undefined) return;
  const others = [...losers, shownJournal].filter((ino) => ino !== ownJournal);
  write(() =>
    files.options.documents.passingNamesOn(() => {
      for (const ino of others) {
        // A removed journal returns under its name when its writer fills it. A moved one would not.
        if (files.isBlank(ino)) files.remove(ino);
        else files.move(ino, files.conflictName(name, ino));
      }
    })
  );
}

/** The regular files that have lost this name to another file. Losing versions of a single file are not among them. */
function losersOfName(files: DatabaseFiles, folder: NodeId, name: string): number[] {
  const { index, tree } = files.options;
  return tree.conflicts(folder)
    .filter((row) => row.name === name && !row.version)
    .flatMap((row) => index.inoOf(row.node) ?? [])
    .filter((ino) => files.isRegular(ino));
}

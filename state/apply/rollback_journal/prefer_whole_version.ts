import { fileId } from "../../directories/mod.ts";
import { compareStamps } from "../../tree/mod.ts";
import type { DatabaseFiles, Write } from "../database_files.ts";
import { mayBeDatabase } from "./may_be_database.ts";

/**
 * Takes the database's name from a version that is half a transaction without its journal, and gives it to a whole version:
 *
 *     A: begins a transaction, which loses on B. B moves A's journal aside
 *     A: writes more of that transaction, and this version wins on B, with no journal beside it
 *     B: shows a whole version as db, and A's as a conflict file
 *
 * That lasts until A claims the names for its database and its journal together.
 */
export function preferWholeVersion(files: DatabaseFiles, write: Write): void {
  const { index, documents } = files.options;
  const database = files.shown("");
  const node = files.nodeOf(database);
  if (database === undefined || node === undefined || files.hot().length > 0) return;
  // Each of these shows that its author is in the middle of a transaction.
  const openJournals = files.conflictFiles("-journal")
    .filter((ino) => files.isHot(ino) && !hasEnded(files, ino));
  const isWhole = (version: number): boolean =>
    files.isOwn(version) || !openJournals.some((journal) => files.haveOneAuthor(version, journal));
  if (isWhole(database) || !mayBeDatabase(files, database)) return;
  const versions = documents.factsOf(node).versions.flatMap((version) =>
    index.inoOf(fileId(node, version)) ?? []
  );
  const whole = versions.find((ino) => index.node(ino)!.nlink > 0 && isWhole(ino));
  if (whole === undefined) return;
  write(() => {
    files.move(database, files.conflictName(files.name, database));
    files.move(whole, files.name);
  });
}

/**
 * Whether the journal's transaction is over: a removal of the journal has seen its last version. Such a journal is still
 * shown only because another replica moved it aside at the same time.
 */
function hasEnded(files: DatabaseFiles, journal: number): boolean {
  const { places, versions: [last] } = files.options.documents.factsOf(files.nodeOf(journal)!);
  const seenByRemovals = [...places.values()].flat().flatMap(({ removed }) => removed?.seen ?? []);
  return last === undefined || seenByRemovals.some((stamp) => compareStamps(stamp, last.stamp) === 0);
}

/**
 * Repairs that only a database with a rollback journal needs. A version from the middle of a transaction is corrupt
 * without its journal, so moving that journal aside, as is done with a WAL, is not enough.
 */
import { fileId } from "../documents/mod.ts";
import { isHot, journalModeOf, type NodeRow, PAGE_BYTES_MIN, sameBytes } from "../store/mod.ts";
import { compareStamps, type EdgeRow, lostName } from "../tree/mod.ts";
import type { DatabaseFiles, DatabaseOptions, Write } from "./database_files.ts";

/**
 * Of concurrent transactions, one may win the database and another the journal's name. This moves all journals aside
 * but the database's own, which gets the name without a rename: a rename would beat its writer's concurrent removal,
 * and so undo the commit.
 */
export function showWinnersJournal(files: DatabaseFiles, write: Write): void {
  const { index, tree, documents } = files.options;
  const database = files.shown("");
  const shown = files.shown("-journal");
  const folder = files.nodeOf(files.parent);
  if (database === undefined || shown === undefined || folder === undefined) return;
  if (files.haveOneAuthor(database, shown) || !mayUseJournal(files, database)) return;
  const name = `${files.name}-journal`;
  const rivals = tree.conflicts(folder).flatMap((row) =>
    row.name === name && !row.version ? index.inoOf(row.node) ?? [] : []
  ).filter((ino) => files.isRegular(ino));
  const partner = rivals.find((ino) => files.haveOneAuthor(database, ino) && files.isHot(ino));
  if (partner === undefined) return;
  write(() =>
    documents.passingNamesOn(() => {
      for (const ino of [...rivals, shown]) {
        if (ino === partner) continue;
        // A removed journal returns under its name when its writer fills it. A moved one would not.
        if (files.isBlank(ino)) files.remove(ino);
        else files.move(ino, files.conflictName(name, ino));
      }
    })
  );
}

/**
 * A transaction that has lost, and whose journal was moved aside, can win with its next version. A whole version then
 * gets the name, until the transaction's replica claims it for database and journal together.
 */
export function preferWholeVersion(files: DatabaseFiles, write: Write): void {
  const { index, documents } = files.options;
  const database = files.shown("");
  const node = files.nodeOf(database);
  if (database === undefined || node === undefined || files.hot().length > 0) return;
  const journals = files.conflictFiles("-journal").filter((ino) => files.isHot(ino) && !hasEnded(files, ino));
  const isWhole = (ino: number) =>
    files.isOwn(ino) || !journals.some((journal) => files.haveOneAuthor(ino, journal));
  if (isWhole(database) || !mayUseJournal(files, database)) return;
  const whole = documents.factsOf(node).versions.flatMap((version) =>
    index.inoOf(fileId(node, version)) ?? []
  )
    .find((ino) => index.node(ino)!.nlink > 0 && isWhole(ino));
  if (whole === undefined) return;
  write(() => {
    files.move(database, files.conflictName(files.name, database));
    files.move(whole, files.name);
  });
}

/** False for a file that only has the name of a database. A new or encrypted database has no header to tell by. */
function mayUseJournal({ options }: DatabaseFiles, database: number): boolean {
  return options.index.node(database)!.size % PAGE_BYTES_MIN === 0;
}

/** Whether the journal was removed, and is only shown because it was moved aside at the same time. */
function hasEnded(files: DatabaseFiles, journal: number): boolean {
  const { places, versions: [last] } = files.options.documents.factsOf(files.nodeOf(journal)!);
  const seen = [...places.values()].flat().flatMap(({ removed }) => removed?.seen ?? []);
  return last === undefined || seen.some((stamp) => compareStamps(stamp, last.stamp) === 0);
}

/** Whether the edge shows a conflict file that is a rollback journal, or a database that uses one. */
export function isRollbackConflict({ tree, headOf }: DatabaseOptions, edge: EdgeRow): boolean {
  const name = edge.shown && lostName(edge.shown.name);
  const version = name && (edge.version ?? tree.node(edge.node)?.content);
  const head = version && version.size > 0 && headOf({ size: version.size, content: version.descriptor });
  return !!head && (name.endsWith("-journal") ? isHot(head) : journalModeOf(head) === "rollback");
}

/**
 * Whether this replica wrote the conflict file's contents, and has gone on from them. Call it before the index shows
 * the merge.
 *
 *     A: writes half a transaction, which loses on B
 *     B: writes db again, which makes that conflict file permanent
 *     A: commits
 *     Both show: B's db, A's commit as a conflict file, and the half as another
 */
export function isSuperseded(files: DatabaseFiles, { node, version }: EdgeRow): boolean {
  const { index, tree, documents } = files.options;
  const { stamp, descriptor } = version ?? tree.node(node)!.content!;
  if (stamp.author !== documents.author) return false;
  const isEqual = (row: NodeRow) => row.nlink > 0 && sameBytes(row.content, descriptor);
  const ofNode = [node, ...index.joinedIds(node)].flatMap((id) => index.inoOf(id) ?? []);
  // An equal file may have been shown in this one's place, and would be removed with it.
  const others = [files.shown("") ?? [], files.conflictFiles("")].flat().filter((ino) =>
    !files.hasJournal(ino)
  );
  return ![...ofNode, ...others].some((ino) => isEqual(index.node(ino)!));
}

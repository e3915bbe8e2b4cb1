/**
 * A lost holder's record is late if a later holder began to write without it. It then came either after that holder's records,
 * or at the same time on a node that was cut off:
 *
 *     A loses the lock, and renames spool to done.
 *     B gets the lock, and writes spool/order.
 *     Both show: done/order
 */
import type { Author } from "../../state/tree/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { type ChangedPaths, changedPaths } from "./changed_paths.ts";
import { handedStates } from "./handed_files.ts";
import { type Change, lastRecordOf, type Note } from "./note.ts";

/** Records of a lost holder's node in one volume. `paths` were looked up at once, since history is thinned out later. */
export interface LostRecords {
  readonly changes: readonly Change[];
  readonly paths: ChangedPaths;
}

/**
 * The files of the lock that late records and the `later` holders have both changed, by the names that those holders used.
 * Undefined if no record is late.
 */
export async function lateFiles(
  store: VolumeStore,
  lost: LostRecords,
  later: readonly Change[],
  files: Note["files"],
): Promise<string[] | undefined> {
  const found = new Set<string>();
  let hasLate = false;
  for (const change of later) {
    const late = lost.changes.flatMap((own) => unseenPart(store, own, change));
    if (late.length === 0) continue;
    hasLate = true;
    const exact = await changedPaths(store, late, () => 0);
    const own = exact.hasUnknown ? lost.paths : exact;
    const theirs = await changedPaths(store, [change], () => 0);
    const ownPaths = new Set(own.known);
    for (const path of theirs.hasUnknown ? [...theirs.known, ...own.known] : theirs.known) {
      // This replica took the later records in under the names that the lost holder has given.
      for (const name of [path, nameBefore(own.moves, path)]) {
        if (ownPaths.has(name) || own.moves.some(([from]) => name.startsWith(`${from}/`))) found.add(name);
      }
    }
  }
  // History mixes the records that arrive together, and the note does not.
  const stateOf = handedStates(store, files);
  return hasLate ? [...found].filter((path) => stateOf(path) !== undefined).sort() : undefined;
}

/** The records of a change that come after this number. */
export function partAfter(change: Change, number: number): Change[] {
  const spans = change.spans.filter(([, to]) => to > number)
    .map(([from, to]): [number, number] => [Math.max(from, number), to]);
  return spans.length > 0 ? [{ ...change, spans }] : [];
}

/** The part of `own` that the author of `later` had not seen at its first record. */
function unseenPart({ index }: VolumeStore, own: Change, later: Change): Change[] {
  const [from, to] = later.spans[0];
  if (own.author === later.author) return partAfter(own, from);
  const [first] = index.transactionsOf(
    later.author as Author,
    Math.min(from, to - 1),
    Math.min(from + 1, to),
  );
  // A replica that was far behind gets a whole state instead of records.
  if (first === undefined) return [own];
  const author = own.author as Author;
  const isUnseen = ({ seq }: { seq: number }) =>
    seq > first.seq ||
    index.areConcurrent({ author, seq }, { author: later.author as Author, seq: first.seq });
  const records = index.transactionsOf(author, own.spans[0][0], lastRecordOf(own))
    .sort((a, b) => a.number - b.number);
  const unseen = records.find(isUnseen);
  return unseen ? partAfter(own, unseen.number - 1) : [];
}

function nameBefore(moves: ChangedPaths["moves"], path: string): string {
  for (const [from, to] of moves) {
    if (path === to || path.startsWith(`${to}/`)) path = from + path.slice(to.length);
  }
  return path;
}

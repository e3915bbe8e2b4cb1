/** Follows a path back through the renames of its file and of the folders above it. */
import { type IndexReader, isPartName, type NameTarget, ROOT_INO } from "../../../state/store/mod.ts";

/** The most names that are followed for each component of a path. */
const NAMES_MAX = 1000;
/** Bounds the walk to the root in a damaged index. */
const DEPTH_MAX = 1000;

/** A name that stood for the path from record `since` up to, but not including, `until`. */
export interface PastName extends NameTarget {
  readonly parent: number;
  readonly name: string;
}

/**
 * The names that make up the past of a path, newest first. They are those of:
 *
 * 1. every file that had the last name in one of the path's folders, whatever that folder was called then;
 * 2. such a file before it was renamed to a free name, and the files that it had replaced under its old name.
 *
 * A rename over another file is a save, so the past continues with the replaced file and not with the temporary name.
 * `onCut` is called if the limit is reached, so that older names may be missing.
 */
export function lineageOf(index: IndexReader, names: readonly string[], onCut?: () => void): PastName[] {
  let lineage: PastName[] = [{ parent: ROOT_INO, name: "", ino: ROOT_INO, since: 0, until: Infinity }];
  for (const name of names) {
    const found: PastName[] = [];
    for (const [folder, until] of filesOf(lineage)) {
      const holders = holdersOf(index, folder, name, until);
      found.push(...holders);
      for (const [i, holder] of holders.entries()) {
        if (!hasReplaced(index, holder, holders[i + 1])) addFormerNames(index, holder, found);
      }
      if (found.length >= NAMES_MAX) break;
    }
    if (found.length >= NAMES_MAX) onCut?.();
    lineage = found.sort((a, b) => b.since - a.since).slice(0, NAMES_MAX);
  }
  return lineage;
}

/** Maps each file of a lineage to the record at which it last left the path, or Infinity. */
export function filesOf(lineage: readonly NameTarget[]): Map<number, number> {
  const files = new Map<number, number>();
  for (const { ino, until } of lineage) files.set(ino, Math.max(until, files.get(ino) ?? 0));
  return files;
}

/** Where the path's file was after record `seq`. If the path itself existed then, it is the answer, whatever was there. */
export function namesAt(
  index: IndexReader,
  names: readonly string[],
  lineage: readonly PastName[],
  seq: number,
): readonly string[] {
  if (inoAfter(index, names, seq) !== undefined) return names;
  let edge: Pick<PastName, "parent" | "name"> | undefined = lineage.find(({ since, until }) =>
    since <= seq && seq < until
  );
  const former: string[] = [];
  while (edge !== undefined && former.length < DEPTH_MAX) {
    former.unshift(edge.name);
    if (edge.parent === ROOT_INO) return former;
    edge = index.changes.namesOf(edge.parent, seq)[0];
  }
  return names;
}

/** The file that a path led to after record `seq`. */
export function inoAfter({ past }: IndexReader, names: readonly string[], seq: number): number | undefined {
  let ino = ROOT_INO;
  for (const name of names) {
    const edge = past.edge(ino, name, seq);
    if (edge === undefined) return undefined;
    ino = edge.ino;
  }
  return ino;
}

/** The files that had a name in a folder before record `end`, newest first. */
function holdersOf({ past }: IndexReader, parent: number, name: string, end: number): PastName[] {
  return past.led(parent, name, NAMES_MAX)
    .map((holder) => ({ ...holder, parent, name, until: Math.min(holder.until, end) }))
    .filter(({ since, until }) => since < until);
}

function addFormerNames(index: IndexReader, holder: PastName, found: PastName[]): void {
  for (let oldest = holder; found.length < NAMES_MAX;) {
    const former = index.changes.lastLost(oldest.ino, oldest.since);
    if (former === undefined || isPartName(former.name) || !hasReplaced(index, oldest, former)) return;
    oldest = former;
    found.push(former);
    for (const earlier of holdersOf(index, former.parent, former.name, former.since)) {
      // A name such as scan.pdf is used again and again for files that have nothing to do with each other.
      const livedOn = index.changes.namesOf(earlier.ino, index.seq).length > 0;
      if (livedOn || !hasReplaced(index, oldest, earlier)) break;
      oldest = earlier;
      found.push(earlier);
    }
  }
}

/** Whether history has kept no state between the end of one name and the beginning of the next. */
function hasReplaced({ past }: IndexReader, later: NameTarget, earlier: NameTarget | undefined): boolean {
  if (earlier === undefined) return false;
  return earlier.until === later.since || (past.keptUpTo(later.since - 1)?.seq ?? 0) < earlier.until;
}

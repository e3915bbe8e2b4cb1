/**
 * Finds the last complete version of a file whose newer entries are unfinished copies, were still growing, or lack their contents. Retention keeps
 * that version, and a restore offers it.
 */
import { S } from "../../../9p/qid.ts";
import type { Point } from "../head/mod.ts";
import { isGrowing, startOf, unpackEntry } from "./entry.ts";
import type { Change } from "./parts.ts";

/** Whether the vault has all chunks of the contents with this descriptor. */
export type HasContents = (content: Uint8Array) => Promise<boolean>;

export interface Version {
  readonly entry: Uint8Array;
  /** The number of the point in which it began, and the last point that has it. */
  readonly since: number;
  readonly point: Point;
}

/**
 * The versions that a regular file has in these points, newest first, and back to its creation. `changes` are those of one path.
 * Both lists are in the order of the points' numbers.
 */
export function versionsIn(changes: readonly Change[], points: readonly Point[]): Version[] {
  const versions: Version[] = [];
  for (let i = changes.length - 1; i >= 0; i--) {
    const { entry, point: since } = changes[i];
    const point = points[firstFrom(points, changes[i + 1]?.point ?? Infinity) - 1];
    if (point === undefined || point.number < since) continue;
    // An earlier file of this name was deleted, and expires as such.
    if (entry === null || (startOf(entry).mode & S.IFMT) !== S.IFREG) break;
    versions.push({ entry, since, point });
  }
  return versions;
}

export async function lastComplete(
  versions: readonly Version[],
  hasContents: HasContents,
): Promise<Version | undefined> {
  for (const version of versions) {
    const entry = unpackEntry(version.entry);
    if (entry.isUnfinished || isGrowing(entry)) continue;
    if (entry.content === null || await hasContents(entry.content)) return version;
  }
}

/** The expired points that have the last complete versions of existing files, and the paths of those files. */
export interface Remnants {
  readonly points: ReadonlySet<number>;
  readonly paths: ReadonlySet<string>;
}

/** `points` may not include those that the owner deletes by name. */
export async function findRemnants(
  changes: Iterable<Change>,
  points: readonly Point[],
  expired: ReadonlySet<number>,
  hasContents: HasContents,
): Promise<Remnants> {
  const remnants = { points: new Set<number>(), paths: new Set<string>() };
  if (expired.size === 0) return remnants;
  const trusted = points.filter(({ isForeign }) => !isForeign);
  const kept = trusted.filter(({ number }) => !expired.has(number));
  const isExpiring = ({ since, point }: Version) =>
    firstFrom(kept, since) === firstFrom(kept, point.number + 1);
  const endangered = byPath(changes)
    .filter((ofPath) => ofPath.length > 1)
    .map((ofPath) => ({ path: ofPath[0].path, versions: versionsIn(ofPath, trusted) }))
    .filter(({ versions }) => versions.some(isExpiring));
  for (const { path, versions } of endangered) {
    const complete = await lastComplete(versions, hasContents);
    if (complete === undefined || !isExpiring(complete)) continue;
    remnants.points.add(complete.point.number);
    remnants.paths.add(path);
  }
  return remnants;
}

/** The index of the first point with this number or a higher one. */
export function firstFrom(points: readonly Point[], number: number): number {
  let low = 0;
  for (let high = points.length; low < high;) {
    const middle = low + high >>> 1;
    if (points[middle].number < number) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Groups changes that are sorted by their paths. */
export function* byPath(changes: Iterable<Change>): Generator<Change[]> {
  let group: Change[] = [];
  for (const change of changes) {
    if (group.length > 0 && group[0].path !== change.path) {
      yield group;
      group = [];
    }
    group.push(change);
  }
  if (group.length > 0) yield group;
}

import { COMPANIONS, splitCompanion } from "../../../state/store/sqlite_files.ts";
import { isGrowing, unpackEntry } from "../archive/entry.ts";
import { hasAllChunks } from "../archive/has_all_chunks.ts";
import { firstFrom, lastComplete, type Version, versionsIn } from "../archive/last_complete.ts";
import { type Entries, readChanges } from "../archive/parts.ts";
import type { Point } from "../head/mod.ts";
import type { RestorePoints } from "./restore_points.ts";

/** A file that a restore point does not have in a complete version. */
export interface IncompleteFile {
  readonly path: string;
  /**
   * `unfinished`: it was stored as it was read while a program was rewriting it. `growing`: it was stored as far as a program had
   * written it. `lost`: the vault lacks its contents.
   */
  readonly kind: "unfinished" | "growing" | "lost";
  /** Its last complete version before that point, if the vault has one. */
  readonly earlier: Version | undefined;
}

/** Finds the incomplete files among the entries of a point. `all` are the vault's points. */
export async function incompleteFiles(
  points: RestorePoints,
  all: readonly Point[],
  point: Point,
  entries: Entries,
): Promise<IncompleteFile[]> {
  const { head, vault } = points;
  if (head.archive === undefined) return [];
  const hasContents = async (content: Uint8Array) => hasAllChunks(await vault.chunks(), content);
  const mayLack = mayLackContents(point, head.lacking.length > 0);
  const kinds = new Map<string, IncompleteFile["kind"]>();
  for (const [path, packed] of entries) {
    const entry = unpackEntry(packed);
    const { content, isUnfinished } = entry;
    if (content && mayLack(path) && !await hasContents(content)) {
      // SQLite would apply a journal to a database from another time.
      const isOfDatabase = splitCompanion(path).suffix !== "" ||
        COMPANIONS.some((end) => entries.has(path + end));
      if (!isOfDatabase) kinds.set(path, "lost");
    } else if (isUnfinished) kinds.set(path, "unfinished");
    else if (isGrowing(entry)) kinds.set(path, "growing");
  }
  if (kinds.size === 0) return [];

  const changes = await readChanges(vault.objects, head.archive, new Set(kinds.keys()));
  const before = all.filter(({ number, isForeign }) => number <= point.number && !isForeign);
  return await Array.fromAsync(kinds, async ([path, kind]) => ({
    path,
    kind,
    earlier: await lastComplete(versionsIn(changes.get(path) ?? [], before), hasContents),
  }));
}

/** For each torn file that the gaps of these points name, the number of those points in which it is torn. */
export async function tornFiles(points: RestorePoints, some: readonly Point[]): Promise<Map<string, number>> {
  const { head: { archive }, vault } = points;
  const gaps = some.flatMap(({ gaps = [] }) => gaps.filter(({ kind }) => kind === "unfinished"));
  const paths = new Set(gaps.flatMap(({ paths }) => paths));
  const counts = new Map<string, number>();
  if (archive === undefined || paths.size === 0) return counts;
  for (const [path, changes] of await readChanges(vault.objects, archive, paths)) {
    let count = 0;
    for (const [i, { entry, point }] of changes.entries()) {
      if (entry === null || !unpackEntry(entry).isUnfinished) continue;
      count += firstFrom(some, changes[i + 1]?.point ?? Infinity) - firstFrom(some, point);
    }
    if (count > 0) counts.set(path, count);
  }
  return counts;
}

/** Looking at the chunks of all files would slow every restore down. */
function mayLackContents({ gaps = [], hasRights }: Point, isAnyLacking: boolean): (path: string) => boolean {
  const gap = gaps.find(({ kind }) => kind === "contents");
  // Points from before format 4 have no gaps.
  if (gap === undefined) return () => isAnyLacking && !hasRights;
  return (path) => gap.count > gap.paths.length || gap.paths.includes(path);
}

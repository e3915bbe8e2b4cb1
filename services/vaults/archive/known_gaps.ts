/** The files that restore points are known to lack. */
import { hash } from "node:crypto";
import { mergePointGaps, type PointGap } from "../../../lib/stages/mod.ts";
import type { BackedUpFolder } from "../../folders/mod.ts";
import type { Point } from "../head/mod.ts";
import { startOf } from "./entry.ts";
import type { ArchiveTable } from "./table.ts";

/** The gaps of this node's folders at the start of an update, and the `growing` files, which any node's folder may have sent. */
export class FolderGaps {
  readonly all: PointGap[];
  /** Undefined while a folder has not been scanned, and so may have further gaps. */
  readonly digest: string | undefined;

  constructor(folders: readonly BackedUpFolder[], growing: readonly string[]) {
    const gaps = folders.flatMap(({ gaps }) => gaps);
    const paths = [...new Set(growing).difference(new Set(gaps.flatMap(({ paths }) => paths)))];
    if (paths.length > 0) gaps.push({ kind: "unfinished", count: paths.length, paths });
    this.all = mergePointGaps(gaps);
    if (folders.every(({ isScanned }) => isScanned)) this.digest = hash("sha256", JSON.stringify(this.all));
  }

  /** Whether they deserve a point although no file has changed. A copy that has only begun does not. */
  needPointAfter(last: Point, node: string): boolean {
    if (this.digest === undefined) return false;
    const { gaps = [] } = last;
    if (last.node !== node && lasting(this.all).length === 0) return false;
    return JSON.stringify(lasting(gaps)) !== JSON.stringify(lasting(this.all)) ||
      gaps.some(isUnfinished) && !this.all.some(isUnfinished);
  }
}

/**
 * Notes in the points from the number `first` on which files have no contents in the vault. The point before them is checked again,
 * since its contents may have arrived.
 */
export function noteLackingContents(
  table: ArchiveTable,
  first: number,
  lacks: (content: Uint8Array) => boolean,
): void {
  const lacking = new Set<string>();
  const check = (path: string, entry: Uint8Array | null) => {
    const content = entry && startOf(entry).content;
    if (content && lacks(content)) lacking.add(path);
    else lacking.delete(path);
  };
  for (const point of table.pointsFrom(first - 1)) {
    const { number, gaps = [] } = point;
    const { count = 0, paths = [] } = gaps.find(({ kind }) => kind === "contents") ?? {};
    if (number >= first || count > paths.length) {
      for (const { path, entry } of table.changes(number >= first ? number : 0, number)) check(path, entry);
    } else for (const path of paths) check(path, table.entryAt(path, number));
    if (lacking.size === count) continue;
    const found = gaps.filter(({ kind }) => kind !== "contents");
    if (lacking.size > 0) found.push({ kind: "contents", count: lacking.size, paths: [...lacking] });
    table.putPoint({ ...point, gaps: found.length > 0 ? mergePointGaps(found) : undefined });
  }
}

function lasting(gaps: readonly PointGap[]): PointGap[] {
  return gaps.filter((gap) => gap.kind !== "contents" && !isUnfinished(gap));
}

function isUnfinished({ kind }: PointGap): boolean {
  return kind === "unfinished";
}

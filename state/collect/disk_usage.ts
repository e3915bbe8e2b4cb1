import type { DatabaseSync } from "node:sqlite";
import { NineError } from "../../os/mod.ts";
import { S } from "../../9p/qid.ts";
import type { ContentWriter } from "../contents/mod.ts";
import { type NodeRow, nodesIn } from "../store/mod.ts";
import type { Usage, UsageReport } from "../volume/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { keptForCopies, pastRows } from "./file_rows.ts";
import { filesInHistory, namesInHistory, NOW } from "./names_in_history.ts";
import { isExternal } from "../chunks/mod.ts";
import { isKept, isThin, ThinRows } from "../store/thin_rows.ts";

const ENTRIES_MAX = 10_000;

type Entry = Usage & { name: string; isFolder: boolean; isRemoved: boolean };

/**
 * The space that a path takes in packs. A shared chunk counts for the first file that has it, as hard links
 * do in du(1). A chunk of any current file never counts as history. Throws ENOENT for a path that is in
 * neither the tree nor its history.
 */
export function diskUsage(db: DatabaseSync, contents: ContentWriter, path: readonly string[]): UsageReport {
  const names = [...namesInHistory(db, path)];
  if (names.length === 0) {
    throw new NineError("ENOENT", `The volume has no /${path.join("/")}, nor has its history`);
  }
  const files = filesInHistory(db, names);
  const total: Usage = { current: 0, snapshots: 0, history: 0, ...isThin(db) && { inFolders: 0 } };
  const entries = new Map<string | undefined, Entry>();
  for (const { top: name, depth, until } of names) {
    if (name === undefined) continue;
    const entry = entries.get(name) ?? { name, isFolder: false, isRemoved: true, ...total };
    entry.isFolder ||= depth > 1;
    entry.isRemoved &&= until < NOW;
    entries.set(name, entry);
  }
  const absent = { current: 0, snapshots: 0, history: 0 };
  const tally = new ContentTally(contents);
  const thin = isThin(db) ? new ThinRows(db) : undefined;
  const kept = new Map<number, boolean>();
  const isKeptFile = (number: number) =>
    kept.getOrInsertComputed(number, () => isKept(thin?.file(number) ?? { path: "" }));

  function count(kind: keyof typeof absent, rows: () => Iterable<{ node: NodeRow; since: number }>): void {
    // Thinning may have left a version without a name. It then counts only for the whole volume.
    const isInside = (ino: number, since: number) =>
      path.length === 0 || since < (files.get(ino)?.until ?? 0);
    for (const { node, since } of rows()) {
      if (!isInside(node.ino, since)) continue;
      const { absentBytes } = tally;
      let inFolders = 0;
      const counted = tally.add(node.content, (location) => {
        if (isExternal(location) && !isKeptFile(-location.pack)) inFolders += location.length;
      });
      const bytes = counted - inFolders;
      if (thin) total.inFolders! += inFolders;
      absent[kind] += tally.absentBytes - absentBytes;
      total[kind] += bytes;
      const entry = entries.get(files.get(node.ino)?.top);
      if (entry === undefined) continue;
      entry[kind] += bytes;
      if (thin) entry.inFolders! += inFolders;
      entry.isFolder ||= (node.mode & S.IFMT) === S.IFDIR;
    }
    if (path.length > 0 && kind !== "history") { for (const { node } of rows()) tally.add(node.content); }
  }

  count("current", () => nodesIn(db).map((node) => ({ node, since: NOW - 1 })));
  count("snapshots", () => pastRows(db, "snapshots"));
  count("history", () => pastRows(db, "history"));
  const sumOf = ({ current, snapshots, history, inFolders = 0 }: Usage) =>
    current + snapshots + history + inFolders;
  const sorted = [...entries.values()].filter((entry) => !entry.isRemoved || sumOf(entry) > 0)
    .sort((a, b) => sumOf(b) - sumOf(a) || (a.name < b.name ? -1 : 1));
  return {
    ...total,
    ...sumOf(absent) > 0 && { absent },
    entries: sorted.slice(0, ENTRIES_MAX),
    more: Math.max(0, sorted.length - ENTRIES_MAX),
    ...path.length === 0 &&
      {
        forCopies: keptForCopies(db, contents.reader).reduce(
          (sum, { content }) => sum + tally.add(content),
          0,
        ),
      },
  };
}

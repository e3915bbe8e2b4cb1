import type { DatabaseSync } from "node:sqlite";
import type { ContentWriter } from "../contents/mod.ts";
import { isDirectory, nodesIn, ROOT_INO, unpackNode } from "../store/mod.ts";
import type { DeletedReport } from "../volume/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { keptForCopies, pastRows } from "./file_rows.ts";

const PATHS_MAX = 100;
/** Bounds the walk to the root in a damaged index. */
const DEPTH_MAX = 1000;

/**
 * The deleted files whose contents a new replica would get, each by the path that purges it. A file that another one has
 * replaced, as an editor's save does, is an earlier version of that one, and is left out.
 */
export function deletedFiles(db: DatabaseSync, contents: ContentWriter): DeletedReport {
  const paths = new Set<string>();
  let hasMore = false;
  for (const names of [inHistory(db), withoutHistory(db, contents)].values().flatMap((found) => found)) {
    if (isFileNow(db, names)) continue;
    const path = names.join("/");
    hasMore = paths.size === PATHS_MAX && !paths.has(path);
    if (hasMore) break;
    paths.add(path);
  }
  return { paths: [...paths].sort(), hasMore };
}

/** The last paths of the files that have no name any more, and some version that is not empty. */
function* inHistory(db: DatabaseSync): Generator<string[]> {
  const lastNames = db.prepare(
    "SELECT ino, parent, name, max(until) AS until FROM edge_past WHERE ino NOT IN (SELECT ino FROM edge) GROUP BY ino",
  ).iterate() as Iterable<{ ino: number; parent: number; name: string; until: number }>;
  const versionsOf = db.prepare("SELECT data FROM node_past WHERE ino = ?");
  const nameAt = db.prepare(
    "SELECT parent, name FROM edge WHERE ino = :ino AND since <= :seq UNION ALL " +
      "SELECT parent, name FROM edge_past WHERE ino = :ino AND since <= :seq AND :seq < until LIMIT 1",
  );
  for (const { ino, until, ...last } of lastNames) {
    const versions = versionsOf.all(ino).map(({ data }) => unpackNode(ino, data as Uint8Array));
    if (!versions.some((node) => !isDirectory(node) && node.size > 0)) continue;
    yield namesUpTo(ROOT_INO, last, (folder) => nameAt.get({ ino: folder, seq: until - 1 }));
  }
}

/** The same for contents that only the replicated tree has, as of a file that arrived together with its removal. */
function* withoutHistory(db: DatabaseSync, contents: ContentWriter): Generator<string[]> {
  const root = db.prepare("SELECT id FROM node WHERE ino = ?").get(ROOT_INO)!.id as string;
  const nameOf = db.prepare("SELECT parent, name FROM tree_edge WHERE node = ? LIMIT 1");
  let known: ContentTally | undefined;
  for (const { content, node, isRemoved } of keptForCopies(db, contents.reader)) {
    if (!isRemoved) continue;
    known ??= contentsOfRows(db, contents);
    if (new ContentTally(contents, known).add(content) === 0) continue;
    yield namesUpTo(root, nameOf.get(node), (folder) => nameOf.get(folder));
  }
}

function contentsOfRows(db: DatabaseSync, contents: ContentWriter): ContentTally {
  const tally = new ContentTally(contents);
  for (const node of nodesIn(db)) tally.add(node.content);
  for (const kind of ["snapshots", "history"] as const) {
    for (const { node } of pastRows(db, kind)) tally.add(node.content);
  }
  return tally;
}

type Edge = Readonly<Record<string, unknown>> | undefined;

/** The path of an edge. A name that is no longer known is a question mark. */
function namesUpTo<Id>(root: Id, last: Edge, edgeOf: (folder: Id) => Edge): string[] {
  const names: string[] = [];
  for (let edge = last; edge && names.length < DEPTH_MAX; edge = edgeOf(edge.parent as Id)) {
    names.unshift(edge.name as string);
    if (edge.parent === root) return names;
  }
  return ["?", ...names];
}

function isFileNow(db: DatabaseSync, names: readonly string[]): boolean {
  const child = db.prepare("SELECT ino FROM edge WHERE parent = ? AND name = ?");
  let ino: number | undefined = ROOT_INO;
  for (const name of names) {
    ino = child.get(ino, name)?.ino as number | undefined;
    if (ino === undefined) return false;
  }
  const { data } = db.prepare("SELECT data FROM node WHERE ino = ?").get(ino)!;
  return !isDirectory(unpackNode(ino, data as Uint8Array));
}

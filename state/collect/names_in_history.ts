import type { DatabaseSync } from "node:sqlite";
import { ROOT_INO } from "../store/mod.ts";

/** The `until` of a name that still exists. */
export const NOW = Number.MAX_SAFE_INTEGER;

/** A name at or below a path, and the range of records in which it was there. */
export interface NameInHistory {
  readonly ino: number;
  readonly since: number;
  readonly until: number;
  /** The first path component below the given path. Undefined for that path itself. */
  readonly top: string | undefined;
  readonly depth: number;
  /** Its row in `edge_past`, if the range ended because this name was removed, and not a folder above it. */
  readonly pastRowid: number | undefined;
}

interface Edge {
  readonly rowid: number;
  readonly name: string;
  readonly ino: number;
  readonly since: number;
  readonly until: number;
}

const EDGES = `SELECT 0 AS rowid, name, ino, since, ${NOW} AS until FROM edge WHERE WHICH UNION ALL ` +
  "SELECT rowid, name, ino, since, until FROM edge_past WHERE WHICH";

/** Every name that is or was at or below a path, as far as history is kept. */
export function* namesInHistory(db: DatabaseSync, path: readonly string[]): Generator<NameInHistory> {
  const named = db.prepare(EDGES.replaceAll("WHICH", "parent = :parent AND name = :name"));
  const inside = db.prepare(EDGES.replaceAll("WHICH", "parent = :parent"));
  let found: NameInHistory[] = [{
    ino: ROOT_INO,
    since: 0,
    until: NOW,
    top: undefined,
    depth: 0,
    pastRowid: undefined,
  }];
  for (const name of path) {
    found = found.flatMap((folder) =>
      during(folder, named.all({ parent: folder.ino, name }) as unknown as Edge[])
        .map((one) => ({ ...one, top: undefined, depth: 0 }))
    );
  }
  // The tree has no cycle at any one record, so intersecting the ranges ends every walk.
  for (let next = found.pop(); next !== undefined; next = found.pop()) {
    yield next;
    for (const one of during(next, inside.all({ parent: next.ino }) as unknown as Edge[])) found.push(one);
  }
}

function during(folder: NameInHistory, edges: readonly Edge[]): NameInHistory[] {
  return edges.flatMap(({ rowid, name, ino, ...edge }) => {
    const since = Math.max(folder.since, edge.since);
    const until = Math.min(folder.until, edge.until);
    const pastRowid = edge.until === until && until < NOW ? rowid : undefined;
    return since < until
      ? [{ ino, since, until, top: folder.top ?? name, depth: folder.depth + 1, pastRowid }]
      : [];
  });
}

/** The nodes of the replicated tree whose present or last name is at or below a path. */
export function nodesBelow(db: DatabaseSync, path: readonly string[]): Set<string> {
  const children = db.prepare("SELECT node FROM tree_edge WHERE parent = ?1 AND (?2 IS NULL OR name = ?2)");
  const inside = (parent: string, name: string | null) =>
    children.all(parent, name).map(({ node }) => node as string);
  const root = db.prepare("SELECT id FROM node WHERE ino = ?").get(ROOT_INO)!.id as string;
  const found = new Set(
    path.reduce((folders, name) => [...new Set(folders.flatMap((one) => inside(one, name)))], [root]),
  );
  for (const node of found) for (const child of inside(node, null)) found.add(child);
  return found;
}

/** A file that is or was at or below a path. */
export interface FileInHistory {
  readonly top: string | undefined;
  /**
   * The file's rows before this record belong to the path. NOW, unless the file lived on under another path.
   */
  readonly until: number;
  /** Whether the file has a name there now. */
  readonly isThere: boolean;
}

/** The files of those names, each with the last name that it had. */
export function filesInHistory(db: DatabaseSync, names: Iterable<NameInHistory>): Map<number, FileInHistory> {
  const files = new Map<number, FileInHistory>();
  for (const { ino, top, until } of names) {
    if (until > (files.get(ino)?.until ?? 0)) files.set(ino, { top, until, isThere: until === NOW });
  }
  const later = db.prepare(
    "SELECT 1 FROM edge WHERE ino = :ino UNION ALL SELECT 1 FROM edge_past WHERE ino = :ino AND until > :until LIMIT 1",
  );
  for (const [ino, file] of files) {
    // A file that was removed while it was open has rows from after its last name.
    if (!file.isThere && later.get({ ino, until: file.until }) === undefined) {
      files.set(ino, { ...file, until: NOW });
    }
  }
  return files;
}

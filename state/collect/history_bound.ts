/** Applies the size limit of history to the database. `limit_rules.ts` has the decisions. */
import type { DatabaseSync } from "node:sqlite";
import { isLastCopyOfVersion } from "../../lib/contents/mod.ts";
import type { ContentWriter } from "../contents/mod.ts";
import {
  isDirectory,
  isPartName,
  metaOf,
  nodesIn,
  SHORTENED,
  type Shortened,
  shortenedOf,
} from "../store/mod.ts";
import type { Protection } from "../volume/mod.ts";
import { ContentTally } from "./content_tally.ts";
import { pastRows } from "./file_rows.ts";
import { type LimitPlan, type OldVersion, planLimit, ROW_BYTES } from "./limit_rules.ts";

const NAMES_MAX = 3;

export interface PastVersion extends OldVersion {
  readonly rowid: number;
  readonly version: number;
  readonly content: Uint8Array | null;
}

/**
 * The versions that history must lose to fit its size, or undefined if it fits. Contents that current files or snapshots share are not
 * counted. Versions that ended after the record `youngAfter` are young enough to be spared.
 */
export function excessOf(
  db: DatabaseSync,
  contents: ContentWriter,
  bytesMax: number,
  { backedUp, keptVersions = [] }: Protection,
  youngAfter: number,
): LimitPlan<PastVersion> | undefined {
  const present = new ContentTally(contents);
  for (const { content } of nodesIn(db)) present.add(content);
  for (const { node } of pastRows(db, "snapshots")) present.add(node.content);
  if (fits(db, new ContentTally(contents, present), bytesMax)) return undefined;

  const preferred = new Set(keptVersions.map(({ ino, version }) => `${ino}.${version}`));
  const rows = [...pastRows(db, "history")];
  // A rename or a change of attributes gives the same contents another row.
  const inVaults = new Set(
    rows.filter((row) => backedUp && !isLastCopyOfVersion(row, backedUp)).map(({ node }) =>
      node.content?.toHex()
    ),
  );
  const versions = rows.map(({ rowid, since, until, node }): PastVersion => {
    const { ino, version, content } = node;
    const size = content === null || present.has(content) ? 0 : node.size;
    let standing: OldVersion["standing"] = preferred.has(`${ino}.${version}`) ? "preferred" : "ordinary";
    if (backedUp && size > 0 && until > youngAfter && !inVaults.has(content!.toHex())) {
      standing = "spared";
    }
    return { rowid, ino, version, since, until, content, size, standing, isDirectory: isDirectory(node) };
  });
  return planLimit(versions, bytesMax, {
    measure: ({ content }) => new ContentTally(contents, present).add(content),
    add: ({ content }) => present.add(content),
  });
}

function fits(db: DatabaseSync, tally: ContentTally, bytesMax: number): boolean {
  let bytes = 0;
  for (const { node } of pastRows(db, "history")) {
    bytes += ROW_BYTES + tally.add(node.content);
    if (bytes > bytesMax) return false;
  }
  return true;
}

/** Deletes versions in the open transaction. A removed file that has none left loses its names and attributes too. */
export function dropFromHistory(db: DatabaseSync, versions: readonly PastVersion[]): void {
  const remove = db.prepare("DELETE FROM node_past WHERE rowid = ?");
  for (const { rowid } of versions) remove.run(rowid);
  const hasRow = db.prepare(
    "SELECT 1 FROM node WHERE ino = :ino UNION ALL SELECT 1 FROM node_past WHERE ino = :ino",
  );
  const removals = ["xattr_past", "edge_past"].map((table) =>
    db.prepare(`DELETE FROM ${table} WHERE ino = ?`)
  );
  for (const ino of new Set(versions.map(({ ino }) => ino))) {
    if (!hasRow.get({ ino })) { for (const removal of removals) removal.run(ino); }
  }
}

/** Notes for the status that these versions are about to be deleted. Call it while they still have their names. */
export function noteShortened(db: DatabaseSync, versions: readonly PastVersion[], nowSec: number): void {
  const nameOf = db.prepare(
    "SELECT name FROM edge WHERE ino = :ino UNION ALL SELECT * FROM (SELECT name FROM edge_past WHERE ino = :ino ORDER BY +until DESC)",
  );
  const lost = versions.filter(({ size }) => size > 0);
  if (lost.length === 0) return;
  const before = shortenedOf(metaOf(db, SHORTENED), nowSec);
  const names = new Set(lost.map(({ ino }) => ino)).values()
    .map((ino) => nameOf.get({ ino })?.name as string | undefined)
    .filter((name) => name !== undefined && !isPartName(name)).take(NAMES_MAX).toArray() as string[];
  const shortened: Shortened = {
    time: new Date(nowSec * 1000).toISOString(),
    versions: (before?.versions ?? 0) + new Set(lost.map(({ ino, version }) => `${ino}.${version}`)).size,
    names: [...new Set([...names, ...before?.names ?? []])].slice(0, NAMES_MAX),
  };
  db.prepare("REPLACE INTO meta(key, value) VALUES(?, ?)").run(SHORTENED, JSON.stringify(shortened));
}

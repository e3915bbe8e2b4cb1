import { openSqlite } from "../../../lib/sqlite.ts";
import { formatInUse, formatOf, THIN_FORMAT } from "../schema.ts";
import { metaOf } from "../queries.ts";

/** The facts that decide whether a database can be served read-only, without starting its Worker. */
export interface DatabaseState {
  /** The last operation that it contains. */
  readonly applied: number;
  /** The database file's identity (`placeOf`), as its last writer recorded it. */
  readonly place: string;
  /** Whether a start has work to do: unsettled files, orphans, or an unfinished migration. */
  readonly isAnyLeft: boolean;
}

/** Reads those facts. Undefined if the database has another format, or its creation was interrupted. */
export function databaseStateOf(path: string): DatabaseState | undefined {
  using db = openSqlite(path, { readOnly: true });
  if (![formatInUse(), THIN_FORMAT].includes(formatOf(db))) return undefined;
  const { applied, place, isAnyLeft } = db.prepare(SQL).get() as Record<string, number | string | null>;
  if (typeof applied !== "number" || typeof place !== "string") return undefined;
  return { applied, place, isAnyLeft: isAnyLeft !== 0 };
}

/** The volume id in a database of any format. Undefined if its creation was interrupted. */
export function volumeIdIn(path: string): string | undefined {
  using db = openSqlite(path, { readOnly: true });
  const value = metaOf(db, "volume");
  return typeof value === "string" ? value : undefined;
}

const SQL = `SELECT
  (SELECT value FROM meta WHERE key = 'applied') AS applied, (SELECT value FROM meta WHERE key = 'place') AS place,
  EXISTS(SELECT 1 FROM unsettled) OR EXISTS(SELECT 1 FROM orphan)
    OR EXISTS(SELECT 1 FROM meta WHERE key IN ('isOfFormat3', 'isOfFormat5')) AS isAnyLeft`;

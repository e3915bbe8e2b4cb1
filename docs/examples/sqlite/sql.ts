/** Runs statements, and converts between SQLite's values and text. */
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import { NineError } from "lux9";

export type Row = Record<string, SQLOutputValue>;

const ROWS_MAX = 100_000;
const SQLITE_BUSY = 5;
/** A quoted text or name, which is captured, or a comment. */
const QUOTED_OR_COMMENT = /('[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\])|--[^\n]*|\/\*.*?(?:\*\/|$)/gs;

/** The rows of a statement. SQLite's complaints, such as a violated constraint, become answers to the client. */
export function select(db: DatabaseSync, sql: string, ...values: SQLOutputValue[]): Row[] {
  let rows: Row[];
  try {
    const statement = db.prepare(sql);
    statement.setReadBigInts(true);
    rows = statement.all(...values);
  } catch (thrown) {
    const { errcode, message } = thrown as Error & { errcode?: number };
    throw new NineError(errcode === SQLITE_BUSY ? "EBUSY" : "EINVAL", message);
  }
  if (rows.length > ROWS_MAX) {
    throw new NineError("EFBIG", `More than ${ROWS_MAX} rows: save a query that selects fewer`);
  }
  return rows;
}

/** Bounds a query's result. Only a SELECT is valid as a subquery, so the result cannot change the database. */
export function limited(sql: string, rowsMax = ROWS_MAX + 1): string {
  const query = sql.replace(QUOTED_OR_COMMENT, (_all, text) => text ?? " ").replace(/(?<![;\s])[;\s]+$/, "");
  return `SELECT * FROM (${query}\n) LIMIT ${rowsMax}`;
}

/** A query's result with a header line. NULL is an empty field, and a blob is hexadecimal. */
export function csvOf(db: DatabaseSync, sql: string): string {
  const rows = select(db, limited(sql));
  const names = db.prepare(limited(sql)).columns().map(({ name }) => name);
  return [names, ...rows.map((row) => names.map((name) => row[name]))].map((line) =>
    `${line.map(csvField).join(",")}\n`
  ).join("");
}

function csvField(value: SQLOutputValue): string {
  const text = value instanceof Uint8Array ? value.toHex() : `${value ?? ""}`;
  return value === "" || /[",\r\n]/.test(text) ? quoted(text) : text;
}

/** One column a line, for `sed` and `grep`. Integers keep all 64 bits, and a blob is `{"hex": "…"}`. */
export function jsonOf(row: Row): string {
  return `{\n${
    Object.entries(row).map(([name, value]) => `  ${JSON.stringify(name)}: ${jsonValue(value)}`).join(",\n")
  }\n}\n`;
}

export function jsonValue(value: SQLOutputValue): string {
  if (typeof value === "bigint") return `${value}`;
  return JSON.stringify(value instanceof Uint8Array ? { hex: value.toHex() } : value);
}

export function parseRow(text: string): Row {
  const exact = (_key: string, value: unknown, context?: { source: string }) =>
    typeof value === "number" && /^-?\d+$/.test(context!.source) ? BigInt(context!.source) : value;
  try {
    const row = JSON.parse(text, exact);
    if (typeof row !== "object" || row === null || Array.isArray(row)) throw new Error("this is no object");
    for (const name of Object.keys(row)) {
      const value = row[name];
      if (typeof value === "boolean") row[name] = BigInt(value);
      else if (typeof value?.hex === "string") row[name] = Uint8Array.fromHex(value.hex);
      else if (typeof value === "object" && value !== null) throw new Error(`${name} has a nested value`);
    }
    return row;
  } catch (thrown) {
    throw new NineError("EINVAL", `A row is a JSON object of columns: ${(thrown as Error).message}`);
  }
}

/** Quotes a name for SQL, or a field for CSV. */
export function quoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

/** Escapes the characters that a file name cannot have, as in `AC%2FDC`. */
export function fileName(text: string): string {
  return text.replace(/[%/\0]/g, encodeURIComponent);
}

export function textOfFileName(name: string): string {
  return name.replace(/%(25|2F|00)/g, decodeURIComponent);
}

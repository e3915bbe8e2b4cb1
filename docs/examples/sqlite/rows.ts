import type { DatabaseSync } from "node:sqlite";
import { type Document, document, type Folder, folder, NineError } from "lux9";
import {
  fileName,
  jsonOf,
  jsonValue,
  limited,
  parseRow,
  quoted,
  type Row,
  select,
  textOfFileName,
} from "./sql.ts";

/** A table's rows as KEY.json. The key is a primary key of integers or text, or else the rowid. Undefined if it has neither. */
export function rowFolder(db: DatabaseSync, name: string): Folder | undefined {
  const keyColumn = keyColumnOf(db, name);
  if (keyColumn === undefined) return undefined;
  const table = quoted(name);
  const key = quoted(keyColumn);
  const keyOf = (file: string) => textOfFileName(file.slice(0, -".json".length));
  const stored = (file: string): Row | undefined =>
    select(db, `SELECT * FROM ${table} WHERE ${key} = ?`, keyOf(file))[0];

  function row(file: string): Document {
    return document({
      read() {
        const found = stored(file);
        if (!found) throw new NineError("ENOENT", `The row ${file} was deleted`);
        return jsonOf(found);
      },
      write: (text) => store(file, parseRow(text)),
    });
  }

  /** Sets only the columns that differ, so that generated columns may stay in the text. */
  function store(file: string, { [keyColumn!]: givenKey, ...given }: Row): void {
    const old = stored(file);
    // A new row may be a copy of another, with that row's key.
    if (old && givenKey !== undefined && `${givenKey}` !== keyOf(file)) {
      throw new NineError("EINVAL", `To change ${keyColumn}, rename the file`);
    }
    const changed = Object.keys(given).filter((column) =>
      !old || jsonValue(old[column]) !== jsonValue(given[column])
    );
    if (old && changed.length === 0) return;
    const columns = changed.map(quoted);
    const sql = old
      ? `UPDATE ${table} SET ${columns.map((column) => `${column} = ?`)} WHERE ${key} = ?`
      : `INSERT INTO ${table} (${[...columns, key]}) VALUES (${"?, ".repeat(columns.length)}?)`;
    select(db, sql, ...changed.map((column) => given[column]), keyOf(file));
  }

  function list(): Record<string, Document> {
    const ids = select(db, limited(`SELECT ${key} AS id FROM ${table} WHERE ${key} IS NOT NULL`));
    return Object.fromEntries(
      ids.map(({ id }) => `${fileName(`${id}`)}.json`).map((file) => [file, row(file)]),
    );
  }

  return folder(list, {
    find: (file) => file.endsWith(".json") && stored(file) ? row(file) : undefined,
    create: (file) => file.endsWith(".json") ? row(file) : undefined,
    remove: (file) => select(db, `DELETE FROM ${table} WHERE ${key} = ?`, keyOf(file)),
    rename(from, to) {
      if (!to.endsWith(".json")) {
        throw new NineError("EPERM", `A row's name ends in .json, and ${to} does not`);
      }
      select(db, `UPDATE ${table} SET ${key} = ? WHERE ${key} = ?`, keyOf(to), keyOf(from));
    },
  });
}

function keyColumnOf(db: DatabaseSync, table: string): string | undefined {
  const [{ type, wr: lacksRowid }] = select(db, "SELECT type, wr FROM pragma_table_list(?)", table);
  // Virtual tables, such as a full-text index, have rules of their own.
  if (type !== "table") return undefined;
  const keys = select(db, "SELECT name, type FROM pragma_table_info(?) WHERE pk", table);
  if (keys.length === 1 && /INT|CHAR|TEXT/i.test(`${keys[0].type}`)) return `${keys[0].name}`;
  return lacksRowid ? undefined : "_rowid_";
}

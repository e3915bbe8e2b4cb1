/** An SQLite database as files: each row is a JSON document, and tables and saved queries are CSV. See README.md. */
import { existsSync, realpathSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { type Context, files, type FileServer, folder, type Items, NineError } from "lux9";
import { queries } from "./queries.ts";
import { rowFolder } from "./rows.ts";
import { csvOf, fileName, quoted, select } from "./sql.ts";

export default function sqlite({ options: { file }, stateFolder }: Context): FileServer {
  if (typeof file !== "string" || !existsSync(file)) {
    throw new NineError(
      "ENOENT",
      "Name an existing database with --option file=/FOLDER/NAME, and grant --write /FOLDER",
    );
  }
  // Not the class Database of "lux9", which would lock other programs out. Deno follows no symlink to a database.
  const db = new DatabaseSync(realpathSync(file));
  db.exec("PRAGMA busy_timeout = 2000; PRAGMA foreign_keys = ON; PRAGMA temp_store = MEMORY");
  const schema = () => select(db, "SELECT type, name, sql FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*'");

  function tables(): Items {
    return Object.fromEntries(
      schema().filter(({ type }) => type === "table" || type === "view").flatMap(({ type, name }) => {
        const table = `${name}`;
        const csv = [`${fileName(table)}.csv`, () => csvOf(db, `SELECT * FROM ${quoted(table)}`)];
        const rows = type === "table" && rowFolder(db, table);
        return rows ? [csv, [fileName(table), rows]] : [csv];
      }),
    );
  }

  return files({
    "schema.sql": () => schema().map(({ sql }) => `${sql};\n`).join(""),
    tables: folder(tables),
    queries: queries(db, stateFolder),
  });
}

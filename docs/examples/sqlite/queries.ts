import type { DatabaseSync } from "node:sqlite";
import { Database, document, type Folder, folder, type Item, NineError } from "lux9";
import { csvOf, limited, select } from "./sql.ts";

/** Saved queries: each NAME.sql has its current result in NAME.csv. They are kept in the server's state folder. */
export function queries(db: DatabaseSync, stateFolder: string): Folder {
  const saved = new Database(`${stateFolder}/queries.db`, [
    "CREATE TABLE queries (name TEXT PRIMARY KEY, sql TEXT)",
  ]);

  const query = (name: string, sql = "") =>
    document({
      read: () => sql,
      write(text) {
        // A mistake fails the save, while its author is still looking.
        select(db, limited(text, 0));
        saved.run("REPLACE INTO queries VALUES (?, ?)", name, text);
      },
    });

  function list(): Record<string, Item> {
    const items: Record<string, Item> = {};
    for (const { name, sql } of saved.all<{ name: string; sql: string }>("SELECT * FROM queries")) {
      items[name] = query(name, sql);
      items[name.replace(/sql$/, "csv")] = () => csvOf(db, sql);
    }
    return items;
  }

  return folder(list, {
    create: (name) => name.endsWith(".sql") ? query(name) : undefined,
    remove(name) {
      if (saved.run("DELETE FROM queries WHERE name = ?", name) === 0) {
        throw new NineError("EPERM", `${name} is a result: remove its .sql file`);
      }
    },
  });
}

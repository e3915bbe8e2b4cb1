import assert from "node:assert/strict";
import { join } from "node:path";
import { DATABASE } from "../guard/mod.ts";
import { columnsOf, FORMAT, openDatabase } from "../store/mod.ts";
import { agreedColumns, CLONED, EXCHANGED_COLUMNS } from "./exchange_format.ts";
import { parseHead } from "./state_messages.ts";
import { StateSource } from "./state_source.ts";
import { THIN_FORMAT } from "../store/schema.ts";

Deno.test("exchange format: the database has every exchanged column, and a row of only those can be inserted", () => {
  using db = openDatabase(":memory:");
  for (const table of CLONED) {
    const exchanged: readonly string[] = EXCHANGED_COLUMNS[table];
    assert.deepEqual(columnsOf(db, table).filter((name) => exchanged.includes(name)), exchanged);
    const required = db.prepare(`PRAGMA table_info(${table})`).all()
      .filter((column) => column.notnull && column.dflt_value === null).map(({ name }) => String(name));
    assert.deepEqual(required.filter((name) => !exchanged.includes(name)), [], table);
  }
});

Deno.test("exchange format: a later storage format sends the same head to a new copy", async () => {
  const folder = await Deno.makeTempDir();
  try {
    using db = openDatabase(join(folder, DATABASE));
    db.exec(`
      INSERT INTO meta VALUES('volume', '${"0".repeat(32)}');
      ALTER TABLE chunk ADD COLUMN later INTEGER;
      PRAGMA user_version = ${Math.max(FORMAT, THIN_FORMAT) + 1}`);
    using source = new StateSource(folder);
    const head = parseHead(source.clone(false).next().value);
    assert.equal(head.format, 7);
    assert.deepEqual(agreedColumns(head, CLONED), Object.values(EXCHANGED_COLUMNS));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { hasDatabaseSize, HEAD_BYTES, isHot, journalModeOf, splitCompanion } from "./sqlite_files.ts";

const headOf = (path) => Deno.readFileSync(path).subarray(0, HEAD_BYTES);

Deno.test("the files that SQLite writes are recognised by their first bytes", () =>
  inFolder((folder) => {
    for (const [pragma, mode, suffix] of [["delete", "rollback", "-journal"], ["wal", "wal", "-wal"]]) {
      const path = `${folder}/${mode}`;
      const db = new DatabaseSync(path);
      db.exec(`PRAGMA synchronous = OFF; PRAGMA page_size = 512; PRAGMA journal_mode = ${pragma}`);
      db.exec("CREATE TABLE t (a); BEGIN; INSERT INTO t VALUES (1)");
      const heads = [headOf(path), headOf(path + suffix)];
      db.close();
      assert.deepEqual(heads.map(journalModeOf), [mode, undefined]);
      assert.deepEqual(heads.map(isHot), [false, true]);
      const { size } = Deno.statSync(path);
      assert.deepEqual([size, size + 1, 0].map(hasDatabaseSize), [true, false, false]);
    }
    assert.ok(!isHot(new Uint8Array(HEAD_BYTES)));
    assert.ok(!isHot(new Uint8Array()));
  }));

Deno.test("a companion's name tells its database", () => {
  for (const suffix of ["", "-journal", "-wal", "-shm"]) {
    assert.deepEqual(splitCompanion(`a.db${suffix}`), { database: "a.db", suffix });
  }
  for (const name of ["-wal", "a-wall", "a-wal.txt"]) {
    assert.deepEqual(splitCompanion(name), { database: name, suffix: "" });
  }
});

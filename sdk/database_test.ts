import assert from "node:assert/strict";
import { tempFolder } from "../tests/policies/ruled_node.ts";
import { Database } from "./database.ts";

Deno.test("Database runs each migration once, undoes a failed change, and refuses a newer format", () => {
  using folder = tempFolder();
  const path = `${folder.path}/db`;
  const migrations = ["CREATE TABLE t (n); INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)"];
  new Database(path, migrations.slice(0, 1))[Symbol.dispose]();
  {
    using db = new Database(path, migrations);
    db.get("PRAGMA max_page_count = 10");
    const tooMuch = () => db.run("DELETE FROM t") + db.run("INSERT INTO t VALUES (zeroblob(100000))");
    assert.throws(() => db.transaction(tooMuch), { code: "ENOSPC" });
    assert.deepEqual(db.all<{ n: number }>("SELECT n FROM t").map(({ n }) => n), [1, 2]);
  }
  assert.throws(() => new Database(path, migrations.slice(0, 1)), /has format 2/);
});

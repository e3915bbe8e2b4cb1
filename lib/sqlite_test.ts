import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { inFolder } from "../tests/support/lux9_command.ts";
import { openSqlite } from "./sqlite.ts";

Deno.test("openSqlite creates and opens a database through symlinks, and keeps the options of a URI", () =>
  inFolder(async (folder) => {
    await Deno.mkdir(`${folder}/real`);
    await Deno.symlink("real", `${folder}/link`);
    {
      using db = openSqlite(`${folder}/link/new.db`);
      db.exec("CREATE TABLE notes (text); INSERT INTO notes VALUES ('milk')");
    }
    await Deno.symlink("link/new.db", `${folder}/linked.db`);
    using db = openSqlite(`${pathToFileURL(`${folder}/linked.db`)}?immutable=1`);
    assert.equal(db.prepare("SELECT text FROM notes").get().text, "milk");
    assert.throws(() => db.exec("DELETE FROM notes"), /readonly/);
    assert.throws(() => openSqlite(`${folder}/link/missing/new.db`), /unable to open/);
  }));

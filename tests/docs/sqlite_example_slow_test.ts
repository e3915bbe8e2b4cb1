/** The server in docs/examples/sqlite. The program sqlite3 checks what reaches the database. */
import assert from "node:assert/strict";
import { mustRun, which } from "../interop/command.ts";
import { sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { checkPage, ROOT } from "./page.ts";
import { DatabaseSync } from "node:sqlite";
import { csvOf } from "../../docs/examples/sqlite/sql.ts";

const SCHEMA = `
  CREATE TABLE bands (name TEXT PRIMARY KEY, fans INTEGER CHECK (fans >= 0), logo BLOB, upper AS (upper(name)));
  CREATE TABLE "odd ""log" (line);
  CREATE TABLE pairs (a, b, PRIMARY KEY (a, b)) WITHOUT ROWID;
  INSERT INTO bands VALUES ('AC/DC', 9007199254740993, x'00ff');
  INSERT INTO "odd ""log" VALUES ('a, "b"')`;
const sqliteMissing = which("sqlite3") ? undefined : "needs sqlite3";

interopTest("the SQLite example: its README's commands print what it shows", sqliteMissing, async (t) => {
  using folder = tempFolder();
  await Deno.symlink(`${ROOT}/docs`, `${folder.path}/docs`);
  const env = { XDG_DATA_HOME: `${folder.path}/home`, PATH: `${ROOT}:${Deno.env.get("PATH")}` };
  await checkPage(t, { page: "docs/examples/sqlite/README.md", cwd: folder.path, env, needs: [] });
});

interopTest(
  "the SQLite example through 9pfuse",
  sqliteMissing ?? ninepfuseMissing() ?? await networkMissing(),
  async (t) => {
    using folder = tempFolder();
    const file = `${folder.path}/music.db`;
    const sqlite3 = async (sql: string) => (await mustRun("sqlite3", [file, sql])).trim();
    await sqlite3(SCHEMA);
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    const main = `${ROOT}/docs/examples/sqlite/main.ts`;
    await alpha.run(
      "server",
      "add",
      "db",
      main,
      "--at",
      "/db",
      "--write",
      folder.path,
      "--option",
      `file=${file}`,
    );
    await alpha.run("mesh", "allow", "beta", "/db", "--write");
    assert.notEqual((await beta.try("cat", "/n/alpha/db/schema.sql")).code, 0);
    await alpha.run("server", "set", "db", "--open-to", "peers");

    for (const [node, path] of [[alpha, "/db"], [beta, "/n/alpha/db"]] as const) {
      await t.step(`on ${node.name}`, async () => {
        await using mount = await mountFuse(node.node.socket);
        const run = (script: string) => sh(`cd "$1"; exec 2>&1; ${script}`, mount.directory + path);
        const bands = () => sqlite3("SELECT name, fans, hex(logo) FROM bands ORDER BY name");
        assert.equal(
          await run("cat tables/odd*.csv tables/pairs.csv; ls tables/odd*log"),
          'line\n"a, ""b"""\na,b\n1.json',
        );

        assert.equal(await run("sed -i 's/993/995/' tables/bands/AC%2FDC.json"), "");
        await run(`cd tables/bands; echo '{"fans": 2}' >Who.json; mv Who.json Yes.json`);
        await assert.rejects(run(`echo '{"fans": -1}' | dd of=tables/bands/Yes.json conv=fsync`));
        assert.equal(await bands(), "AC/DC|9007199254740995|00FF\nYes|2|");

        await run(
          "echo 'SELECT name FROM bands' >queries/q.sql; echo 'ORDER BY fans;' >>queries/q.sql; cat queries/q.sql",
        );
        await assert.rejects(run("echo 'DELETE FROM bands' | dd of=queries/q.sql conv=fsync"));
        assert.equal(await node.run("cat", `${path}/queries/q.csv`), "name\nYes\nAC/DC\n");

        await run("rm tables/bands/Yes.json queries/q.sql");
        await sqlite3("UPDATE bands SET fans = fans - 2");
        assert.equal(await bands(), "AC/DC|9007199254740993|00FF");
        assert.equal(await run("grep -rl 993 tables/bands"), "tables/bands/AC%2FDC.json");
      });
    }
  },
);

Deno.test("a query of the SQLite example may end in a comment", () => {
  using db = new DatabaseSync(":memory:");
  for (const end of ["; -- it's; done", "; /* a */ ;\n", " -- hi"]) {
    assert.equal(csvOf(db, `select '; --' as a${end}`), "a\n; --\n");
  }
  assert.throws(() => csvOf(db, "select 1; select 2"), { code: "EINVAL" });
});

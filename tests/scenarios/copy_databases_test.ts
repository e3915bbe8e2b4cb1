/** The commands that copy or choose an SQLite database. */
import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { add, Connection, crash, CREATE, rowsIn, sql } from "../folders/sqlite_user.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { startNode } from "../vaults/vault_node.ts";

const missing = which("sqlite3") ? undefined : "needs the package sqlite3";

interopTest("commands keep a database together with its journals", missing, async (t) => {
  using scratch = tempFolder();
  await using node = await startNode();
  const { on, fails, client } = node;
  const [logged, closed, out] = ["logged", "closed", "out"].map((name) => `${scratch.path}/${name}`);
  for (const dir of [logged, closed, out]) Deno.mkdirSync(dir);
  await crash(`${logged}/db`, `pragma journal_mode=wal; ${CREATE} ${add(50)}`);
  await sql(`${closed}/db`, `${CREATE} ${add(7)}`);
  await client.mkdir("/data/out");
  const lastVersion = async (path: string) => (await versionsOf(client, path)).versions[0].version;

  await t.step("the log comes along, also if it is named too, and for a past version", async () => {
    await on("put", `${logged}/db`, "/data/first");
    await on("cp", "/data/first", "/data/db");
    await on("mv", "/data/db-wal", "/data/db", "/data/out");
    await on("get", "/data/out/db", out);
    await on("get", `/data/first@${await lastVersion("/data/first")}`, `${out}/db-past`);
    assert.deepEqual(await rowsIn(out), [50, 50]);
    await fails(/db-wal/, "get", "/data/out/db", "-");
    await fails(/move the database/, "mv", "/data/out/db-wal", "/data/first-wal");
  });

  await t.step("the log of a database that is replaced goes with it", async () => {
    await on("put", `${closed}/db`, "/data/out");
    await on("get", "-r", "/data/out", scratch.path);
    assert.deepEqual(await rowsIn(out), [7, 50]);
  });

  await t.step("an open database is neither replaced nor moved", async () => {
    await using connection = new Connection(`${out}/db`);
    await connection.run("select count(*) from t;");
    await fails(/is open/, "get", "/data/first", `${out}/db`);
    await using _writer = await client.open("/data/first", O.RDWR);
    await fails(/is open/, "mv", "/data/first", "/data/second");
  });

  await t.step("a corrupt version is not restored over a sound one", async () => {
    const sound = Deno.readFileSync(`${closed}/db`);
    await client.writeFile("/data/torn", sound.slice().fill(0xff, 4096, 4200));
    const version = await lastVersion("/data/torn");
    await client.writeFile("/data/torn", sound);
    await fails(/integrity check/, "restore", "/data/torn", `@${version}`);
  });
});

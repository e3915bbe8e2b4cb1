/** SQLite databases in plain folders. Two folders on one path stand for two nodes. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { order, restoreSnapshot } from "../../faces/client/control/mod.ts";
import { folders } from "../../services/folders/service.ts";
import { exists } from "../../os/mod.ts";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { add, Connection, crash, CREATE, rowsIn, sql } from "./sqlite_user.ts";
import { FolderNode, numbered, settle, type SyncedFolder } from "./synced_folder.ts";
import { copyDatabase } from "../../cli/copy/databases/copy_database.ts";
import { machineSide } from "../../cli/copy/machine_side.ts";

const missing = which("sqlite3") ? undefined : "needs the package sqlite3";

interopTest("a database and its journals are one in plain folders", missing, async (t) => {
  await using lab = await FolderNode.start();
  async function pair(files = {}, mode = "wal", name = "db"): Promise<[SyncedFolder, SyncedFolder]> {
    const f = lab.folder(files);
    await sql(f.at(name), `pragma journal_mode=${mode}; ${CREATE} ${add(50)}`);
    return [await f.add(), await lab.folder({}, f.path).add()];
  }
  async function have(both: readonly SyncedFolder[], rows: readonly number[], dir = ""): Promise<void> {
    await settle(...both);
    for (const one of both) assert.deepEqual(await rowsIn(one.at(dir)), rows);
  }

  await t.step("journals and lock files pass a held deletion, and other files join it", async () => {
    const locks = ["app.lock", ".~lock.a.odt#"];
    const others = ["Cargo.lock", "trip-journal"];
    const [f, g] = await pair({
      ...numbered(12, "old/"),
      ...Object.fromEntries([...locks, ...others].map((name) => [name, "x"])),
    });
    Deno.removeSync(f.at("old"), { recursive: true });
    Deno.mkdirSync(f.at("job.lock"));
    locks.push("job.lock");
    await crash(f.at("db"), add(5));
    await have([f, g], [55]);
    await sql(f.at("db"), add(200));
    for (const name of [...locks, ...others]) Deno.removeSync(f.at(name));
    await have([f, g], [255]);
    assert.deepEqual([...locks, ...others].filter((name) => exists(g.at(name))), others);
    assert.equal((await f.status()).deletions.tree, 14);
  });

  await t.step("half of a transaction without a journal is neither synced nor copied", async () => {
    const [f, g] = await pair({}, "delete");
    // As an earlier connection with journal_mode=TRUNCATE leaves it.
    Deno.writeTextFileSync(f.at("db-journal"), "");
    await using writer = new Connection(f.at("db"));
    await writer.run(`pragma journal_mode=memory; pragma cache_size=1; begin; ${add(2000)}`);
    // Outlasts the two seconds after which an idle writer's file is sent. This one must not be.
    await new Promise((resolve) => setTimeout(resolve, 3500));
    await until("the wait is shown", async () => /is writing it/.test(JSON.stringify(await f.status())));
    assert.ok(Deno.statSync(g.at("db")).size < Deno.statSync(f.at("db")).size);
    using side = machineSide();
    await assert.rejects(
      copyDatabase({ side, path: f.at("db") }, { side, path: g.at("copy") }, {}, undefined),
      /without a journal/,
    );
    await writer.run("commit;");
    await have([f, g], [2050]);

    // A browser keeps the lock between its transactions.
    await writer.run(`pragma journal_mode=delete; pragma locking_mode=exclusive; ${add(1)}`);
    await settle(f, g);
    assert.deepEqual(await rowsIn(g.at("")), [2051]);
  });

  await t.step("a change waits for a program that only reads", async () => {
    const [f, g] = await pair({}, "delete");
    {
      await using viewer = new Connection(`file:${g.at("db")}?mode=ro`);
      await viewer.run("select count(*) from t;");
      await sql(f.at("db"), add(5));
      await f.order("wait");
      assert.match((await g.order("wait")).reason ?? "", /has the database open/);
      assert.deepEqual(await rowsIn(g.folder), [50]);
    }
    await g.order("scan");
    await have([f, g], [55]);
  });

  await t.step("a held database keeps its log, and comes back with it", async () => {
    const [f, g] = await pair(numbered(12));
    await crash(f.at("db"), add(5));
    await settle(f, g);
    await f.whilePaused(() => mustRun("find", [f.folder, "-type", "f", "-delete"]));
    await have([g], [55]);
    await f.order("revert");
    await have([f, g], [55]);
  });

  await t.step("a conflict takes the journal along, also an ignored or a large one", async () => {
    for (
      const [mode, work, rows] of [
        ["wal", add(5000), 5050],
        ["delete", `pragma cache_size=1; begin; ${add(500)}`, 50],
      ] as const
    ) {
      const [f, g] = await pair({ ".lux9ignore": "*-wal\n*-shm\n*-journal\n" }, mode);
      await g.whilePaused(async () => {
        await crash(g.at("db"), work);
        await sql(f.at("db"), add(6000));
        await crash(f.at("db"), add(4000));
        await f.order("wait");
      });
      await have([f, g], [rows, 10050]);
    }
  });

  await t.step("the log of an ignored database stays with it", async () => {
    const [f] = await pair({ ".lux9ignore": "db" });
    await crash(f.at("db"), add(5));
    await f.order("wait");
    assert.deepEqual(Object.keys(await f.inTree()), [".lux9ignore"]);
  });

  await t.step("a checkpoint keeps the log, and a database that is put over it does not", async () => {
    const [f, g] = await pair();
    const other = `${lab.scratch}/other`;
    await sql(other, `pragma journal_mode=wal; ${CREATE} ${add(250)}`);
    for (const work of [add(5), "pragma wal_checkpoint;"]) {
      await crash(f.at("db"), work);
      await have([f, g], [55]);
    }
    await g.order("pause");
    await lab.node.client.writeFile(`${f.path}/db`, Deno.readFileSync(other));
    await have([f], [55, 250]);
  });

  await t.step("nothing arrives beside an open database", async () => {
    const [f, g] = await pair({}, "delete");
    {
      await using reader = new Connection(g.at("db"));
      await reader.run("select count(*) from t;");
      await crash(f.at("db"), `pragma journal_mode=wal; ${add(5)}`);
      await until(
        "it is reported",
        async () => /has the database open/.test((await g.status()).reason ?? ""),
        20_000,
      );
      await f.order("wait");
      await g.order("wait");
      assert.deepEqual(Object.keys(g.onDisk()), ["db"]);
    }
    await have([f, g], [55]);
  });

  await t.step("an unfinished transaction is not sent, and the folder is not called synced", async () => {
    const [f, g] = await pair({}, "delete");
    await using writer = new Connection(f.at("db"));
    await writer.run(`pragma cache_size=1; begin; ${add(500)}`);
    assert.equal((await f.order("wait")).state, "syncing");
    assert.deepEqual(Object.keys(await f.inTree()), ["db"]);
    await writer.run("commit;");
    await have([f, g], [550]);
  });

  await t.step("commits in a log win over a deletion or a rename of the database", async () => {
    for (
      const [command, rows] of [["rm d/db", [55]], ["rm -r d", [55]], ["mv d/db d/db2", [50, 55]]] as const
    ) {
      const [f, g] = await pair({ "d/x": "", y: "" }, "wal", "d/db");
      await g.whilePaused(async () => {
        await crash(g.at("d/db"), add(5));
        await mustRun("sh", ["-c", command], { cwd: f.folder });
        await f.order("wait");
      });
      await have([f, g], rows, "d");
    }
  });

  await t.step(
    "a log that outlasts its database in the volume brings it back, and one in a folder does not",
    async () => {
      const [f, g] = await pair();
      await crash(f.at("db"), add(5));
      await settle(f, g);
      await lab.node.client.remove(`${f.path}/db`);
      await have([f, g], [55]);
      Deno.removeSync(f.at("db"));
      await settle(f, g);
      await f.order("scan");
      await g.has({});
    },
  );

  await t.step("a revert undoes commits in a log against the direction", async () => {
    const [f, g] = await pair();
    await g.add("receive-only");
    await crash(g.at("db"), add(5));
    await g.order("wait");
    await g.order("revert");
    await have([g], [50, 55]);
    await f.add("send-only");
    const h = await lab.folder({}, f.path).add();
    await crash(h.at("db"), add(7));
    await settle(h, f);
    await f.order("revert");
    await have([h], [50, 57]);
  });

  await t.step("a linked database has its log with it", async () => {
    const f = lab.folder();
    const g = lab.folder();
    await sql(f.at("db"), `pragma journal_mode=wal; ${CREATE}`);
    const links = [];
    for (const [i, one] of [f, g].entries()) {
      const spec = { name: `single${i}`, folder: one.at("db"), path: `${f.path}/stored`, isSingle: true };
      links.push(await lab.node.tree.services.get(folders).start(spec));
      await links[i].settled();
    }
    await crash(f.at("db"), add(5));
    for (const link of links) await link.settled();
    assert.deepEqual(await rowsIn(g.folder), [5]);
  });
});

interopTest("a restore of a database takes its journals along", missing, async () => {
  await using lab = await FolderNode.start();
  const { client } = lab.node;
  const f = lab.folder({ trip: "old", "trip-journal": "old" });
  await sql(f.at("db"), `pragma journal_mode=wal; ${CREATE} ${add(50)}`);
  await f.add();
  await order(client, ["snapshot", "create", "data", "monday"], "/ctl");
  async function restore(snapshot: string, rows: number): Promise<string> {
    const { before } = await restoreSnapshot(client, "data", snapshot, `${f.path}/db`);
    await settle(f);
    assert.deepEqual(await rowsIn(f.folder), [rows]);
    return before;
  }

  await f.whilePaused(() => crash(f.at("db"), add(5)));
  const withLog = await restore("monday", 50);
  await restore(withLog, 55);
  await f.whilePaused(() => crash(f.at("db"), add(5)));
  const withLongerLog = await restore(withLog, 55);
  await f.whilePaused(() => sql(f.at("db"), add(200)));
  await restore(withLongerLog, 60);
  for (const suffix of ["", "-wal", "-shm"]) rmSync(f.at(`db${suffix}`), { force: true });
  await settle(f);
  await restoreSnapshot(client, "data", withLog, `${f.path}/db`);
  // Unlike `settle`, a wait does not scan the tree.
  await f.order("wait");
  assert.deepEqual(await rowsIn(f.folder), [55]);

  await f.put("trip-journal", "new");
  await restoreSnapshot(client, "data", "monday", `${f.path}/trip`);
  assert.equal(await client.readText(`${f.path}/trip-journal`), "new");
});

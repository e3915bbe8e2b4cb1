/** SQLite databases that a program commits to while they are copied. The program sqlite3 has no busy timeout, and ends at an error. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { NoPause, QuickCopy } from "../../services/folders/sync/engine/database/quick_copy.ts";
import type { Pass } from "../../services/folders/sync/engine/pass.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { slow } from "../support/form.ts";
import { inFolder } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { Connection, sql } from "./sqlite_user.ts";
import { FolderNode } from "./synced_folder.ts";

const missing = which("sqlite3") ? undefined : "needs the package sqlite3";

/** A commit counts up in rows at both ends of the file, so a mix of two states has different counts. */
const COMMIT = "update t set n = n + 1 where rowid in (1, (select max(rowid) from t));";

function create(mode: string, megabytes: number): string {
  return `pragma journal_mode=${mode}; create table t(n, body);
    insert into t select 0, randomblob(3900) from generate_series(1, ${256 * megabytes});`;
}

/** Checks the database, and returns its number of commits. */
async function commitsIn(file: string): Promise<number> {
  const query = "pragma integrity_check; select n from t where rowid in (1, (select max(rowid) from t))";
  const [check, first, last] = (await sql(file, query)).split("\n");
  assert.deepEqual([check, last], ["ok", first]);
  return Number(first);
}

/** Copies `top/db`, and returns the number of commits in the copy. `afterPiece` runs after each piece that is copied. */
async function commitsInCopy(top: string, afterPiece: (count: number) => unknown): Promise<number> {
  const home = Deno.makeTempDirSync({ dir: top });
  using disk = new Disk(top);
  let pieces = 0;
  let isCopying = true;
  const pass = {
    options: { disk, index: { file: `${home}/index` }, signal: new AbortController().signal },
    yieldIfDue: () => isCopying && afterPiece(++pieces),
  };
  using copy = new QuickCopy(pass as unknown as Pass, "db");
  assert.deepEqual([...Deno.readDirSync(home)], [], "a crash would leave the copy behind");
  await copy.take(() => false);
  isCopying = false;
  for (const [path, file] of copy.files) {
    for await (const bytes of copy.blocksOf(file, file.offset!)) {
      Deno.writeFileSync(`${home}/${path}`, bytes, { append: true });
    }
  }
  return await commitsIn(`${home}/db`);
}

interopTest("a quick copy has one state of a database", missing, async (t) => {
  function step(name: string, setUp: string, act: (writer: Connection, top: string) => Promise<void>) {
    return t.step(name, () =>
      inFolder(async (top) => {
        await using writer = new Connection(`${top}/db`);
        await writer.run(`pragma synchronous=off; ${setUp}`);
        await act(writer, top);
      }));
  }

  for (const locking of ["normal", "exclusive"]) {
    for (const mode of ["delete", "truncate", "persist"]) {
      const setUp = `pragma locking_mode=${locking}; ${create(mode, 1)} ${COMMIT}`;
      await step(`a commit during the copy: ${mode}, ${locking} locking`, setUp, async (writer, top) => {
        assert.equal(await commitsInCopy(top, (piece) => piece === 2 && writer.run(COMMIT)), 2);
      });
    }
  }

  await step("commits to a log spoil no copy", create("wal", 1), async (writer, top) => {
    assert.ok(await commitsInCopy(top, () => writer.run(COMMIT)) > 0);
  });

  await step("a log that starts anew during the copy", create("wal", 1), async (writer, top) => {
    // Only the first of these commits is in the log's first piece. Applied alone, it would undo the second.
    const filler = "update t set body = randomblob(3900) where rowid between 2 and 200;";
    await writer.run(`pragma wal_checkpoint(truncate); ${COMMIT} ${filler} ${COMMIT} pragma wal_checkpoint;`);
    const firstOfLog = Math.ceil(Deno.statSync(`${top}/db`).size / (256 << 10)) + 1;
    assert.equal(await commitsInCopy(top, (piece) => piece === firstOfLog && writer.run(filler)), 2);
  });

  for (const mode of ["delete", "memory"]) {
    await step(`half of a transaction is not copied: ${mode}`, create(mode, 1), async (writer, top) => {
      await writer.run("pragma cache_size=1; begin; update t set n = 1 where rowid < 200;");
      await assert.rejects(commitsInCopy(top, () => {}), NoPause);
    });
  }
});

slow(interopTest)(
  "a database that is never between two commits fails, until its program stops",
  missing,
  async () => {
    await using lab = await FolderNode.start();
    const f = await lab.folder().add();
    await using writer = new Connection(f.at("db"));
    await f.order("pause");
    await writer.run(`${create("delete", 1)} pragma cache_size=1; begin;`);
    await f.order("resume");
    await until("the failure is shown", async () => {
      await writer.run("update t set body = randomblob(3900) where rowid < 50;");
      return /too often for a sound copy/.test((await f.status()).reason ?? "");
    }, 60_000);
    assert.deepEqual(await f.inTree(), {});

    await writer.run("commit;");
    await until("the database is sent", async () => (await f.order("scan")).state === "synced");
    assert.deepEqual(await lab.node.client.readFile(`${f.path}/db`), Deno.readFileSync(f.at("db")));
  },
);

slow(interopTest)("a folder sends databases that commit ten times a second", missing, async () => {
  await using lab = await FolderNode.start();
  const f = await lab.folder().add();
  const modes = ["delete", "wal"];
  await using stack = new AsyncDisposableStack();
  const writers = modes.map((mode) => stack.use(new Connection(f.at(mode))));
  let commits = 0;
  await f.order("pause");
  for (const [i, writer] of writers.entries()) {
    await writer.run(`pragma synchronous=off; ${create(modes[i], 12)}`);
  }
  let isWriting = true;
  const writing = (async () => {
    for (; isWriting; commits++) await Promise.all([...writers.map((one) => one.run(COMMIT)), sleep(100)]);
  })();
  stack.defer(() => {
    isWriting = false;
    return writing;
  });
  await f.order("resume");

  async function commitsInTree(mode: string): Promise<number> {
    const copy = Deno.makeTempDirSync({ dir: lab.scratch });
    for (const name of mode === "wal" ? [mode, `${mode}-wal`] : [mode]) {
      Deno.writeFileSync(`${copy}/${name}`, await lab.node.client.readFile(`${f.path}/${name}`));
    }
    return await commitsIn(`${copy}/${mode}`);
  }

  // The first copy is whole, and the second patches it.
  for (let round = 0; round < 2; round++) {
    const before = commits;
    const { failures, reason } = await f.order("scan");
    assert.equal(failures, 0, reason);
    for (const mode of modes) assert.ok(await commitsInTree(mode) >= before, mode);
  }
  isWriting = false;
  await writing;
  await until("the folder is synced", async () => (await f.order("scan")).state === "synced");
  for (const mode of modes) assert.equal(await commitsInTree(mode), commits);
});

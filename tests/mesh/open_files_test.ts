/** Real SQLite and files that stay open, on the mounts of two nodes. */
import assert from "node:assert/strict";
import {
  closeSync,
  copyFileSync,
  existsSync,
  fsyncSync,
  openSync,
  readdirSync,
  readFileSync,
  utimesSync,
  writeSync,
} from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { mustRun } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { IS_SHORT } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { Lab } from "./lab.ts";
import { networkMissing } from "./network.ts";
import { LAUNCHER } from "../../os/mod.ts";

type Listed = Record<"path" | "node" | "ofNode", string>;

const WAIT_MS = 60_000;
const UNMOUNT = 'umount -l "$1"; umount -l "$2"';

interopTest(
  "files that stay open on two nodes",
  await networkMissing() ?? await fuseMissing(),
  async (test) => {
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [a, b] = lab.nodes;
    const mounts = lab.nodes.map(({ home }) => `${home}-mount`);
    const [A, B] = mounts;
    await using _unmounted = guard(UNMOUNT, A, B);
    await using mounted = new AsyncDisposableStack();
    for (const [i, { home }] of lab.nodes.entries()) {
      await Deno.mkdir(mounts[i]);
      await mustRun(LAUNCHER, ["mount", "--aname", "/data", "--home", home, mounts[i]]);
      mounted.defer(async () => void await mustRun("umount", ["-l", mounts[i]]));
    }
    const contentsOf = (mount: string) =>
      readdirSync(mount).sort().map((name) => `${name} ${textOf(`${mount}/${name}`)}`).join();
    const allEqual = () => until("both show the same", () => contentsOf(A) === contentsOf(B), WAIT_MS);
    /** The rows of a database, which is opened as a copy with the files beside it. */
    const rowsOf = (mount: string, name: string) => {
      const copy = `${Deno.makeTempDirSync({ dir: lab.network.folder })}/db`;
      for (const suffix of ["", "-wal", "-journal"]) {
        if (existsSync(`${mount}/${name}${suffix}`)) copyFileSync(`${mount}/${name}${suffix}`, copy + suffix);
      }
      using db = new DatabaseSync(copy);
      assert.equal(db.prepare("PRAGMA integrity_check").get()!.integrity_check, "ok", name);
      return db.prepare("SELECT id FROM t").all().map(({ id }) => String(id));
    };
    const versionsOf = (database: string) =>
      readdirSync(A).filter((name) => name.replace(/\.conflict-\w+-\w+$/, "") === database);
    const create = async (name: string, mode: string) => {
      {
        using db = new DatabaseSync(`${A}/${name}`);
        db.exec(`PRAGMA journal_mode = ${mode}; CREATE TABLE t(id TEXT PRIMARY KEY, filling BLOB)`);
      }
      await allEqual();
    };
    const insert = (db: DatabaseSync, id: string) =>
      db.prepare("INSERT INTO t VALUES(?, randomblob(3000))").run(id);

    await test.step("synced writes arrive in their order, and name their node", async () => {
      const [first, second] = ["first", "second"].map((name) => openSync(`${A}/${name}`, "a"));
      for (let line = 0; line < 100; line++) {
        for (const fd of [first, second]) {
          writeSync(fd, "line\n");
          fsyncSync(fd);
        }
        const [later, earlier] = ["second", "first"].map((name) => textOf(`${B}/${name}`).length);
        assert.ok(earlier >= later, `b has ${later} bytes of the second file and ${earlier} of the first`);
      }
      await allEqual();
      const versions: { node: string }[] = JSON.parse(await b.run("history", "--json", "/data/first"));
      assert.deepEqual(new Set(versions.map(({ node }) => node)), new Set(["alpha"]));
      [first, second].forEach((fd) => closeSync(fd));
    });

    if (IS_SHORT) return;

    await test.step("a long transaction locks its database on the other node, until it ends or falls silent", async () => {
      await create("long.db", "DELETE");
      using writer = new DatabaseSync(`${A}/long.db`);
      using reader = new DatabaseSync(`${B}/long.db`);
      const count = () => reader.prepare("SELECT count(*) n FROM t").get()!.n;
      const spill = async (tag: string) => {
        writer.exec("PRAGMA cache_size = 5; BEGIN");
        for (let i = 0; i < 40; i++) insert(writer, tag + i);
        // This makes versions of the unsynced writes.
        await a.run("snapshot", "create", "data", tag);
        await allEqual();
      };
      await spill("first");
      assert.throws(count, /database is locked/);
      assert.throws(() => openSync(`${B}/long.db-journal`, "r+"), { code: "EACCES" });
      writer.exec("COMMIT");
      await allEqual();
      assert.deepEqual([count(), versionsOf("long.db")], [40, ["long.db"]]);
      await spill("second");
      for (const suffix of ["", "-journal"]) copyFileSync(`${A}/long.db${suffix}`, `${A}/dead.db${suffix}`);
      writer.exec("ROLLBACK");
      const before = Date.now() / 1000 - 61;
      for (const suffix of ["", "-journal"]) utimesSync(`${A}/dead.db${suffix}`, before, before);
      // Changes arrive in their order.
      Deno.writeTextFileSync(`${A}/aged`, "x");
      await allEqual();
      using heir = new DatabaseSync(`${B}/dead.db`);
      assert.equal(heir.prepare("SELECT count(*) n FROM t").get()!.n, 40);
    });

    await test.step("restore finds the previous version of a renamed database", async () => {
      await create("draft.db", "DELETE");
      {
        using db = new DatabaseSync(`${A}/draft.db`);
        insert(db, "row");
      }
      await allEqual();
      Deno.renameSync(`${A}/draft.db`, `${A}/final.db`);
      await a.run("restore", "/data/final.db");
      await allEqual();
      assert.deepEqual(rowsOf(A, "final.db"), []);
    });

    await test.step("connections with a rollback journal that commit in turn share one database", async () => {
      await create("turns.db", "DELETE");
      using one = new DatabaseSync(`${A}/turns.db`);
      using two = new DatabaseSync(`${B}/turns.db`);
      for (let i = 0; i < 4; i++) {
        // Equal bytes do not mean that every record of the last commit has arrived.
        await until("both say equal", async () => {
          return (await Promise.all(lab.nodes.map((node) => node.status())))
            .every(({ volumes }) => volumes[0].here?.isEqual);
        }, WAIT_MS);
        insert([one, two][i % 2], `${i}`);
        await allEqual();
      }
      assert.deepEqual(versionsOf("turns.db").map((name) => rowsOf(B, name)), [["0", "1", "2", "3"]]);
    });

    for (const mode of ["DELETE", "WAL"]) {
      await test.step(`connections that commit at the same time keep every commit, journal_mode = ${mode}`, async () => {
        const name = `${mode}.db`;
        await create(name, mode);
        const connections = mounts.map((mount) => new DatabaseSync(`${mount}/${name}`));
        const committed: string[] = [];
        // It goes on for a while after the first conflict.
        for (let left = 20; left > 0; left -= versionsOf(name).length > 1 ? 1 : 0) {
          assert.ok(committed.length < 2000, "The commits of the two nodes never meet");
          for (const side of [0, 1]) {
            const id = crypto.randomUUID();
            try {
              insert(connections[side], id);
              committed.push(id);
            } catch (thrown) {
              // SQLite does not write to a database with a rollback journal that was moved.
              assert.match(
                `${mode} ${thrown}`,
                /^DELETE .*(readonly database|unable to open|disk I\/O error)/,
              );
              connections[side].close();
              connections[side] = new DatabaseSync(`${mounts[side]}/${name}`);
            }
          }
          // Paces the writers, so that replication runs between their commits.
          await new Promise((wake) => setTimeout(wake, 50));
        }
        for (const db of connections) db.close();
        await allEqual();
        const kept = new Set(versionsOf(name).flatMap((each) => rowsOf(A, each)));
        assert.deepEqual(committed.filter((id) => !kept.has(id)), []);
      });
    }

    await test.step("a conflict of a database names its node, and is resolved together with its log", async () => {
      const conflicts: Listed[] = JSON.parse(await a.run("conflicts", "ls", "--json"));
      assert.ok(conflicts.every(({ node }) => node === "alpha" || node === "beta"));
      const name = versionsOf("WAL.db").find((name) => name !== "WAL.db" && existsSync(`${A}/${name}-wal`));
      assert.ok(name, `No conflict file has its log: ${readdirSync(A).join(" ")}`);
      const writers = await Promise.all(lab.nodes.map(async (node) => {
        const listed: Listed[] = JSON.parse(await node.run("conflicts", "ls", "--json"));
        const { node: loser, ofNode: winner } = listed.find(({ path }) => path === `/data/${name}`)!;
        return [loser, winner];
      }));
      assert.deepEqual(writers[0], writers[1]);
      assert.deepEqual(writers[0].toSorted(), ["alpha", "beta"]);
      const rows = rowsOf(A, name);
      await a.run("conflicts", "resolve", "--keep", `/data/${name}`);
      await until("the mount shows it", () => !existsSync(`${A}/${name}-wal`), WAIT_MS);
      assert.deepEqual(rowsOf(A, "WAL.db"), rows);
    });

    await test.step("a descriptor does not go on in a version that came while its node was down", async () => {
      const fd = openSync(`${A}/restarted`, "w+");
      writeSync(fd, "AAAA");
      fsyncSync(fd);
      await create("restarted.db", "DELETE");
      using db = new DatabaseSync(`${A}/restarted.db`);
      insert(db, "before");
      await allEqual();
      await a.stop("SIGKILL");
      {
        using other = new DatabaseSync(`${B}/restarted.db`);
        insert(other, "meanwhile");
      }
      Deno.writeTextFileSync(`${B}/restarted`, "BBBBBBBB");
      await a.start();
      await until("a has it", async () => await a.run("cat", "/data/restarted") === "BBBBBBBB", WAIT_MS);
      assert.throws(() => writeSync(fd, "aaaa"), { code: "EIO" });
      assert.throws(() => insert(db, "after"), /disk I\/O error|malformed/);
      closeSync(fd);
    });
  },
);

/** Empty where the file is not there, or has just gone. */
function textOf(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch (thrown) {
    if (/ENOENT|ESTALE/.test(String((thrown as { code?: string }).code))) return "";
    throw thrown;
  }
}

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { Errno, NineError, S } from "../../9p/mod.ts";
import { type Disk, realDisk } from "../disk/mod.ts";
import { DATABASE, GUARD, VolumeStore } from "../volume/mod.ts";
import { DatabaseGuard } from "../guard/mod.ts";
import { durableOf, takeBack } from "../testing/rolled_back_database.ts";
import { VolumeWriter } from "./volume_writer.ts";
import { verify } from "./mod.ts";
import { flip } from "../../tests/support/flip.ts";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { createFile } from "../testing/create_file.ts";
import { eventually } from "../../tests/support/slowness.ts";

const ROOT_INO = 1;
const time = { sec: 1_700_000_000, nsec: 5 };
const OPTIONS = { owned: { uid: "me", gid: "us" }, checkpointOperations: 50_000 };

function write(store: VolumeStore, ino: number, offset: number, length: number) {
  const bytes = Uint8Array.from({ length }, (_, i) => Math.imul(i + offset, 0x9e3779b1) >>> 24);
  return store.append({ kind: "write", by: "me", time, ino, offset, bytes });
}

function truncate(store: VolumeStore, ino: number, size: number): void {
  const unchanged = { mode: S.IFREG | 0o644, uid: "me", gid: "us", flags: 0, atime: time, mtime: time };
  store.append({ kind: "attributes", by: "me", time, ino, ...unchanged, size });
}

function settle(store: VolumeStore, ino: number): void {
  store.append({ kind: "settle", by: "me", time, ino });
}

/** Edits the database, bypassing the page guard. */
function edit(folder: string, sql: string): void {
  const db = new DatabaseSync(`${folder}/${DATABASE}`);
  db.exec(sql);
  db.close();
  Deno.removeSync(`${folder}/${GUARD}`);
}

/** A disk that reports each sync. */
function watched(folder: string, onSynced: (path: string) => void): Disk {
  const real = realDisk(folder);
  return new Proxy(real, {
    get(of, key) {
      if (key !== "open") return Reflect.get(of, key).bind(of);
      return (...[path, options]: Parameters<Disk["open"]>) => {
        const file = of.open(path, options);
        const { syncBlocking } = file;
        file.syncBlocking = () => {
          syncBlocking.call(file);
          onSynced(path);
        };
        return file;
      };
    },
  });
}

Deno.test("a killed process's commits are synced before the log drops their operations", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder);
    createFile(store, "file");
    await store.caughtUp();
    // The rows are only in the WAL, and the WAL is not synced.
    store.abandon();
    assert.ok(Deno.statSync(`${folder}/${DATABASE}-wal`).size > 0);
    const synced: string[] = [];
    using guard = new DatabaseGuard(realDisk(folder));
    guard.open(Infinity);
    using writer = new VolumeWriter(watched(folder, (path) => synced.push(path)), folder, OPTIONS, guard);
    assert.equal(writer.needless, 1);
    assert.ok(synced.includes(`${DATABASE}-wal`), `Only ${synced} was synced`);
  });
});

Deno.test("a start without a checkpoint keeps the writes that the database file needs if its WAL is lost", async () => {
  await inFolder(async (folder) => {
    const options = { segmentBytes: 8192 };
    const store = await VolumeStore.open(folder, options);
    const ino = createFile(store, "file");
    for (let i = 0; i < 8; i++) write(store, ino, i * 5000, 5000);
    await store.sync();
    await store.caughtUp();
    store.abandon();
    {
      // The database file lists the file as unsettled.
      using guard = new DatabaseGuard(realDisk(folder));
      guard.open(Infinity);
      using _writer = new VolumeWriter(realDisk(folder), folder, OPTIONS, guard);
    }
    const durable = durableOf(folder);
    // A reader holds checkpoints back, as a full disk does. So only the WAL says that the next start settled the file.
    using reader = new DatabaseSync(`${folder}/${DATABASE}`);
    reader.exec("BEGIN");
    assert.equal(reader.prepare("SELECT * FROM unsettled").all().length, 1);
    for (let start = 0; start < 2; start++) (await VolumeStore.open(folder, options)).abandon();
    takeBack(folder, `${folder}/damaged`, durable);
    const errors: string[] = [];
    const again = await VolumeStore.open(`${folder}/damaged`, {
      onTrouble: (reason) => void errors.push(reason),
    });
    const { size } = again.index.node(ino)!;
    await again.close();
    assert.deepEqual([size, errors], [40_000, []]);
  });
});

Deno.test("settling at start is synced before later operations, since the log does not record it", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder);
    write(store, createFile(store, "file"), 0, 5000);
    await store.caughtUp();
    store.abandon();
    const left = `${folder}/left`;
    Deno.mkdirSync(left);
    const disk = watched(folder, (path) => {
      if (path !== `${DATABASE}-wal`) return;
      for (const name of [DATABASE, path]) Deno.copyFileSync(`${folder}/${name}`, `${left}/${name}`);
    });
    using guard = new DatabaseGuard(realDisk(folder));
    using writer = new VolumeWriter(disk, folder, OPTIONS, guard);
    assert.deepEqual(writer.recover(2), []);
    // Otherwise a new snapshot would lack the writes when the log is replayed after a power loss.
    const db = new DatabaseSync(`${left}/${DATABASE}`);
    assert.deepEqual(db.prepare("SELECT * FROM unsettled").all(), []);
    db.close();
  });
});

Deno.test("replaying a restore finds the same snapshot after the database lost its commits", async () => {
  await inFolder(async (folder) => {
    await (await VolumeStore.open(folder)).close();
    const durable = durableOf(folder);
    let store = await VolumeStore.open(folder);
    const ino = createFile(store, "file");
    for (let i = 0; i < 5; i++) {
      write(store, ino, 0, 100 + i);
      settle(store, ino);
      await store.caughtUp();
    }
    await store.snapshot("five", "me");
    truncate(store, ino, 7);
    settle(store, ino);
    createFile(store, "other");
    await store.caughtUp();
    await store.restore("five", [], "before", "me");
    assert.equal(store.index.node(ino)!.size, 104);
    store.abandon();
    // None of the commits reached the disk. The replay applies ten transactions as one.
    const left = `${folder}/left`;
    takeBack(folder, left, durable);
    store = await VolumeStore.open(left, { onTrouble: assert.fail });
    assert.equal(store.index.node(ino)!.size, 104);
    assert.equal(store.index.edge(ROOT_INO, "other"), undefined);
    await store.close();
    assert.deepEqual(verify(left).problems, []);
  });
});

Deno.test("a restore is durable before operations refer to the files that it numbered", async () => {
  await inFolder(async (folder) => {
    await (await VolumeStore.open(folder)).close();
    const durable = durableOf(folder);
    const store = await VolumeStore.open(folder);
    const ino = createFile(store, "file");
    await store.snapshot("one", "me");
    store.append({ kind: "unlink", by: "me", time, ino, parent: ROOT_INO, name: "file", held: false });
    await store.restore("one", [], "before", "me");
    assert.notEqual(store.index.edge(ROOT_INO, "file")!.ino, ino);
    const { last } = store.log;
    store.abandon();

    const back = `${folder}/back`;
    const left = `${folder}/left`;
    takeBack(folder, back, durable);
    Deno.mkdirSync(left);
    const disk = watched(back, (path) => {
      if (path !== `${DATABASE}-wal`) return;
      for (const name of [DATABASE, path]) Deno.copyFileSync(`${back}/${name}`, `${left}/${name}`);
    });
    using guard = new DatabaseGuard(realDisk(back));
    guard.open(Infinity);
    using writer = new VolumeWriter(disk, back, OPTIONS, guard);
    while (writer.applied < last) writer.apply(last, []);
    const db = new DatabaseSync(`${left}/${DATABASE}`);
    assert.deepEqual(
      { ...db.prepare("SELECT value FROM meta WHERE key = 'applied'").get() },
      { value: last },
    );
    db.close();
  });
});

Deno.test("removing a snapshot waits for a restore from it", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    const ino = createFile(store, "file");
    write(store, ino, 0, 100);
    settle(store, ino);
    await store.snapshot("first", "me");
    truncate(store, ino, 7);
    settle(store, ino);
    await Promise.all([store.restore("first", [], "before", "me"), store.unsnapshot("first", "me")]);
    assert.equal(store.index.node(ino)!.size, 100);
    assert.deepEqual(store.index.past.snapshots().map(({ name }) => name), ["before"]);
    await store.close();
  });
});

Deno.test("a database that cannot be synced is not reported as durable, and is closed again", async () => {
  await inFolder(async (folder) => {
    await (await VolumeStore.open(folder)).close();
    const failing = watched(folder, (path) => {
      throw new NineError("EIO", `${path} cannot be synced`);
    });
    using guard = new DatabaseGuard(realDisk(folder));
    guard.open(Infinity);
    assert.throws(
      () => new VolumeWriter(failing, folder, OPTIONS, guard),
      /index.sqlite-wal cannot be synced/,
    );
    const unlisted: Disk = Object.assign(realDisk(folder), {
      list: (path: string) => {
        if (path === "packs") throw new NineError("EIO", "packs cannot be listed");
        return realDisk(folder).list(path);
      },
    });
    assert.throws(() => new VolumeWriter(unlisted, folder, OPTIONS, guard), /packs cannot be listed/);
    guard[Symbol.dispose]();
    const open = [...Deno.readDirSync("/proc/self/fd")].flatMap(({ name }) => {
      try {
        return [Deno.readLinkSync(`/proc/self/fd/${name}`)];
      } catch {
        // The one that this listing had.
        return [];
      }
    });
    assert.deepEqual(open.filter((path) => path.endsWith(`${folder}/${DATABASE}`)), []);
  });
});

Deno.test("damage in the log that is found while the node runs is reported", async () => {
  await inFolder(async (folder) => {
    const errors: string[] = [];
    const onError = (message: string) => errors.push(message);
    const store = await VolumeStore.open(folder, { gatherMs: 1e9, onTrouble: onError });
    createFile(store, "one");
    const ino = createFile(store, "two");
    const { segment, position } = write(store, ino, 0, 5000);
    createFile(store, "three");
    await store.log.sync();
    flip(`${folder}/log/${String(segment).padStart(10, "0")}`, position + 1000);
    await store.caughtUp();
    assert.match(
      errors.join(),
      /The 5000 bytes at 0 that operation 3 wrote to file \d+ are damaged in log/,
    );
    assert.ok(store.index.edge(ROOT_INO, "three"));
    await store.close();
  });
});

Deno.test("writes over a damaged content stay in the log, and other operations are applied", async () => {
  await inFolder(async (folder) => {
    let store = await VolumeStore.open(folder);
    const ino = createFile(store, "file");
    write(store, ino, 0, 200_000);
    settle(store, ino);
    await store.close();
    flip(`${folder}/packs/000001`, 199_000);
    const errors: string[] = [];
    const onError = (message: string) => errors.push(message);
    store = await VolumeStore.open(folder, { onTrouble: onError });
    // An append alone would not need the damaged chunk.
    const place = write(store, ino, 199_999, 11);
    settle(store, ino);
    createFile(store, "other");
    await store.caughtUp();
    assert.match(
      errors.join(),
      /The data written to file \d+ stays in the log: Chunk [0-9a-f]+ is damaged/,
    );
    assert.ok(store.index.edge(ROOT_INO, "other"));
    await store.close();

    errors.length = 0;
    store = await VolumeStore.open(folder, { onTrouble: onError });
    assert.match(errors.join(), /The data written to file \d+ stays in the log/);
    // The bytes stay in the log until they are settled.
    store.readLogged(place.segment, place.position, new Uint8Array(10));
    assert.equal(store.index.node(ino)!.size, 200_000);
    write(store, ino, 0, 200_000);
    settle(store, ino);
    await store.caughtUp();
    const { size, content } = store.index.node(ino)!;
    assert.equal(size, 200_010);
    store.openContent(content!).read(0, new Uint8Array(size));
    await store.close();
    assert.deepEqual(verify(folder).problems.filter((problem) => !/past version/.test(problem)), []);
  });
});

Deno.test("a restore does not wait for writes over a damaged content", async () => {
  await inFolder(async (folder) => {
    let store = await VolumeStore.open(folder);
    const ino = createFile(store, "file");
    write(store, ino, 0, 200_000);
    settle(store, ino);
    await store.snapshot("one", "me");
    await store.close();
    flip(`${folder}/packs/000001`, 199_000);
    store = await VolumeStore.open(folder);
    createFile(store, "other");
    write(store, ino, 200_000, 10);
    await store.restore("one", [], "before", "me");
    assert.equal(store.index.edge(ROOT_INO, "other"), undefined);
    await store.close();
  });
});

Deno.test("extending a version by a hole does not read the hole, and gives the canonical form", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder);
    const size = 2 ** 50;
    const contentOf = async (name: string, isAtOnce: boolean) => {
      const ino = createFile(store, name);
      write(store, ino, 0, 150_000);
      if (!isAtOnce) settle(store, ino);
      await store.caughtUp();
      // Cut within, then grown, written to and grown again.
      truncate(store, ino, 120_000);
      truncate(store, ino, 2 ** 49);
      write(store, ino, 2 ** 48, 100_000);
      truncate(store, ino, size);
      settle(store, ino);
      await store.caughtUp();
      const row = store.index.node(ino)!;
      assert.equal(row.size, size);
      return row.content;
    };
    // Reading a hole of this size would never end.
    assert.deepEqual(await contentOf("changed", false), await contentOf("whole", true));
    await store.close();
  });
});

Deno.test("collecting works while applying does not, as it may be what makes room", async () => {
  await inFolder(async (folder) => {
    let store = await VolumeStore.open(folder);
    createFile(store, "file");
    await store.close();
    edit(folder, "UPDATE document SET saved = x'00'; DELETE FROM change");
    store = await VolumeStore.open(folder);
    createFile(store, "other");
    await assert.rejects(store.caughtUp(), /Document .* does not match its checksum|Document .* is damaged/);
    await store.collect();
    await assert.rejects(store.caughtUp(), /Document .* does not match its checksum|Document .* is damaged/);
    await store.close();
  });
});

Deno.test("a damaged document is made anew from the journal, and damaged rows of the tree from the documents", async () => {
  for (
    const [files, sql, told] of [
      // A document is saved after 64 changes.
      [
        70,
        "UPDATE document SET saved = CAST(x'00' || substr(saved, 2) AS BLOB) WHERE length(saved) > 0",
        /rebuilt from the journal/,
      ],
      [
        2,
        "UPDATE tree_node SET data = CAST(x'00' || substr(data, 2) AS BLOB)",
        /rebuilt from the documents/,
      ],
      [
        2,
        "UPDATE tree_edge SET data = CAST(x'00' || substr(data, 2) AS BLOB)",
        /rebuilt from the documents/,
      ],
    ] as const
  ) {
    await inFolder(async (folder) => {
      const errors: string[] = [];
      let store = await VolumeStore.open(folder, { gatherMs: 0 });
      const ino = createFile(store, "file");
      for (let i = 0; i < files; i++) {
        createFile(store, `file ${i}`);
        await store.caughtUp();
      }
      await store.close();
      edit(folder, sql);
      assert.notDeepEqual(verify(folder).problems, []);
      store = await VolumeStore.open(folder, { onTrouble: (message) => errors.push(message) });
      store.append({ kind: "unlink", by: "me", time, ino, parent: ROOT_INO, name: "file", held: false });
      createFile(store, "other");
      // The Worker retries by itself.
      await eventually(() => store.index.edge(ROOT_INO, "other") !== undefined);
      assert.match(errors.join(), told);
      assert.ok(store.index.edge(ROOT_INO, "other"));
      await store.close();
      assert.deepEqual(verify(folder).problems, []);
    });
  }
});

Deno.test("if the removal of a reused name is lost, the name leads to the new file and the old file is renamed", async () => {
  await inFolder(async (folder) => {
    const told: string[] = [];
    const store = await VolumeStore.open(folder, { onTrouble: (message) => told.push(message) });
    const name = `${"ä".repeat(127)}x`;
    const first = createFile(store, name);
    const second = createFile(store, name);
    await store.caughtUp();
    assert.equal(store.index.edge(ROOT_INO, name)!.ino, second);
    assert.equal(store.index.edge(ROOT_INO, `${"ä".repeat(124)}.lost-${first}`)!.ino, first);
    assert.match(told.join(), /operation that removed or renamed "ä+x" is lost/);
    await store.close();
    assert.deepEqual(verify(folder).problems, []);
  });
});

Deno.test("a failed collection stops nothing else", async () => {
  await inFolder(async (folder) => {
    const errors: string[] = [];
    const store = await VolumeStore.open(folder, { onTrouble: (message) => errors.push(message) });
    const ino = createFile(store, "file");
    write(store, ino, 0, 10);
    settle(store, ino);
    await store.caughtUp();
    const db = new DatabaseSync(`${folder}/${DATABASE}`);
    const { data } = db.prepare("SELECT data FROM node WHERE ino = ?").get(ino) as { data: Uint8Array };
    db.prepare("UPDATE node SET data = x'00' WHERE ino = ?").run(ino);
    await assert.rejects(store.collect(), { errno: Errno.EIO });
    assert.equal(errors.length, 1);
    assert.equal(store.status().trouble, undefined);
    await store.snapshot("one", "me");
    db.prepare("UPDATE node SET data = ? WHERE ino = ?").run(data, ino);
    db.close();
    await store.collect();
    await store.close();
    assert.deepEqual(verify(folder).problems, []);
  });
});

Deno.test("a file that is settled and written to again is read from the second write on", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder);
    const ino = createFile(store, "file");
    write(store, ino, 0, 10);
    await store.caughtUp();
    // Within one transaction.
    settle(store, ino);
    const { number } = write(store, ino, 10, 10);
    await store.caughtUp();
    const db = new DatabaseSync(`${folder}/${DATABASE}`, { readOnly: true });
    assert.deepEqual({ ...db.prepare("SELECT ino, number FROM unsettled").get() }, { ino, number });
    db.close();
    await store.close();
    const again = await VolumeStore.open(folder);
    assert.equal(again.index.node(ino)!.size, 20);
    await again.close();
  });
});

Deno.test("changes wait if the log has too many bytes, however few its operations", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder, { gatherMs: 1e9 });
    Object.defineProperty(store.log, "bytes", { get: () => 2 ** 31 });
    createFile(store, "file");
    assert.ok(store.index.applied < store.log.last);
    await store.behind();
    assert.equal(store.index.applied, store.log.last);
    // There is nothing more to wait for.
    assert.equal(store.behind(), undefined);
    await store.close();
  });
});

import assert from "node:assert/strict";
import { O, OTHERS_CHANGE_XATTR } from "../../../9p/mod.ts";
import { call, type Dentry, dump, file, get, mkdir, now, put, rewrite, walk } from "../testing/fixture.ts";
import { type Pair, type Side, withPair } from "../testing/pair.ts";
import type { Handle } from "../volume.ts";
import { OpenFiles } from "./open_files.ts";

/** Enough of SQLite's headers to be taken for its files. */
const ROLLBACK = "SQLite format 3\0..\x01\x01";
const WAL_MODE = "SQLite format 3\0..\x02\x02";
const JOURNAL = "journal";
const WAL = "\x37\x7f\x06w";

/** A file as a program has it open. */
class Descriptor {
  readonly #server;
  readonly #dentry: Dentry;
  readonly #handle: Handle;
  #offset = 0;
  #isLocked = false;

  constructor({ server, root }: Side, path: string, flags: number = O.RDWR, creates = false) {
    this.#server = server;
    if (creates) {
      ({ node: this.#dentry, handle: this.#handle } = now(server.create(root, path, file, flags, call)));
    } else this.#handle = now(server.open(this.#dentry = walk(server, root, path), flags, call));
    server.hold(this.#dentry);
  }

  write(text: string, offset = this.#offset): this {
    const bytes = new TextEncoder().encode(text);
    this.#offset = offset + now(this.#server.write(this.#dentry, this.#handle, offset, bytes, call));
    return this;
  }

  get path(): string {
    return this.#dentry.path.slice(1);
  }

  read(): string {
    return get(this.#server, this.#dentry);
  }

  lock(isLocked = true): this {
    this.#server.locks(this.#dentry, this.#handle, () => this.#isLocked);
    this.#isLocked = isLocked;
    return this;
  }

  close(): void {
    now(this.#server.close(this.#dentry, this.#handle, call));
    this.#server.drop(this.#dentry);
  }
}

function overwrite({ server, root }: Side, path: string, ...texts: string[]): void {
  for (const text of texts) rewrite(server, walk(server, root, path), text);
}

function remove({ server, root }: Side, ...paths: string[]): void {
  for (const path of paths) now(server.remove(walk(server, root, path), call));
}

/** `NAME = CONTENTS` for each file of the root, without SQLite's headers and the digits of conflict names. */
function filesOf({ server, root }: Side): string[] {
  const entries = now(server.list(root, now(server.open(root, O.RDONLY, call)), 0, 100, false, call));
  return entries.map(({ name }) => {
    const dentry = walk(server, root, name);
    const text = dentry.inode.isDirectory ? "/" : get(server, dentry);
    const shown = [ROLLBACK, WAL_MODE, WAL].reduce((text, header) => text.replace(header, ""), text);
    return `${name.replace(/-[0-9a-f]{8}-[0-9a-f]{8}/, "")} = ${shown}`;
  }).sort();
}

/** Exchanges until neither side has anything to repair, and returns the files that both show. */
async function meet({ a, b, receive }: Pair): Promise<string[]> {
  const heads = () => a.store.index.heads() + b.store.index.heads();
  let before = "";
  for (let round = 0; before !== heads(); round++) {
    assert.ok(round < 6, "The copies go on repairing for ever");
    before = heads();
    await receive(a, b);
    await receive(b, a);
  }
  assert.deepEqual(dump(a.server, a.root), dump(b.server, b.root));
  return filesOf(a);
}

Deno.test("open files: all writes through a descriptor end up in one file, and none on another copy's version", () =>
  withPair(({ server, root }) => {
    for (const name of ["lost", "newer", "unused", "removed", "resolved", "log"]) put(server, root, name, "");
    put(server, root, "merged.md", "1\n2\n3\n4\n");
    put(server, mkdir(server, root, "d"), "inside", "");
  }, async (pair) => {
    const { a, b, receive } = pair;
    const seen = ["newer", "removed", "d/inside"].map((name) => new Descriptor(a, name).write("A"));
    const log = new Descriptor(a, "log", O.WRONLY | O.APPEND).write("A");
    const unused = new Descriptor(a, "unused");
    // This makes versions of them.
    await meet(pair);
    const unseen = ["lost", "resolved", "merged.md"].map((name) => new Descriptor(a, name).write("A"));
    const equal = new Descriptor(a, "equal", O.WRONLY, true);
    overwrite(b, "BBB");
    for (const name of ["lost", "resolved", "newer", "unused"]) overwrite(b, name, ...Array(20).fill("BBB"));
    overwrite(b, "merged.md", "1\n2\n3\nB\n");
    overwrite(b, "log", "AB");
    remove(b, "removed", "d/inside", "d");
    put(b.server, b.root, "equal", "");
    await receive(a, b);
    await receive(b, a);
    const resolved = dump(b.server, b.root).join().match(/resolved\.conflict-\S*/)![0];
    remove(b, resolved);
    await receive(a, b);
    assert.equal(unused.read(), "");
    for (const each of [...seen, ...unseen, log, unused, equal]) each.write("a").close();
    assert.deepEqual(await meet(pair), [
      "equal = a",
      "inside.conflict = Aa",
      "log = ABa",
      "lost = BBB",
      "lost.conflict = Aa",
      "merged.md = A\n2\n3\nB\n",
      "merged.md.conflict = Aa2\n3\n4\n",
      "newer = BBB",
      "newer.conflict = Aa",
      "removed = Aa",
      "resolved = BBB",
      "resolved.conflict = Aa",
      "unused = BBB",
      "unused.conflict = a",
    ]);
    assert.equal(b.store.index.conflicts(), 6);
  }));

Deno.test("open files: a descriptor that writes no more causes no conflict, and its file cannot be opened for writing again", () =>
  withPair(({ server, root }) => put(server, root, "f", "old"), async (pair) => {
    const { a, b } = pair;
    const dentry = walk(a.server, a.root, "f");
    a.server.hold(dentry);
    const idle = new Descriptor(a, "f");
    overwrite(b, "f", "new");
    await meet(pair);
    idle.close();
    assert.throws(() => a.server.open(dentry, O.WRONLY, call), { code: "ESTALE" });
    a.server.drop(dentry);
    assert.deepEqual(await meet(pair), ["f = new"]);
  }));

Deno.test("open files: a database takes in other copies' commits between its transactions, and never during one", () =>
  withPair(({ server, root }) => put(server, root, "db", ROLLBACK), async (pair) => {
    const { a, b } = pair;
    const db = new Descriptor(a, "db");
    for (const commit of ["1", "12"]) {
      overwrite(b, "db", ROLLBACK + commit);
      await meet(pair);
      assert.equal(db.lock().read(), ROLLBACK + commit);
      db.lock(false);
    }
    db.lock();
    overwrite(b, "db", ROLLBACK + "123");
    assert.deepEqual(await meet(pair), ["db = 123"]);
    assert.equal(db.read(), ROLLBACK + "12");
    assert.throws(() => new Descriptor(a, "db-journal", O.RDWR, true), { code: "EACCES" });
    db.close();
  }));

Deno.test("open files: a connection whose database lost its name cannot use or remove the journal or log of the new one", () =>
  withPair(({ server, root }) => put(server, root, "db", ROLLBACK), async (pair) => {
    const { a, b } = pair;
    const idle = new Descriptor(a, "db").lock().write(ROLLBACK + "a").lock(false);
    overwrite(b, "db", ROLLBACK + "1", ROLLBACK + "2", ROLLBACK + "half of a commit");
    for (const name of ["db-journal", "db-wal"]) put(b.server, b.root, name, JOURNAL);
    const shown = await meet(pair);
    assert.equal(idle.read(), ROLLBACK + "a");
    // After a restart of the node, a mount opens the file again by its conflict name.
    for (const open of [() => idle, () => new Descriptor(a, idle.path)]) {
      const early = new Descriptor(a, "db-journal");
      const connection = open().lock();
      assert.throws(() => early.write("hot"), { code: "EACCES" });
      early.close();
      for (const name of ["db-journal", "db-wal"]) {
        assert.throws(() => new Descriptor(a, name), { code: "EACCES" });
      }
      assert.throws(() => remove(a, "db-journal"), { code: "EACCES" });
      connection.close();
    }
    assert.deepEqual(await meet(pair), shown);
    const current = new Descriptor(a, "db").lock();
    new Descriptor(a, "db-journal").close();
    remove(a, "db-journal");
    current.close();
  }));

Deno.test("open files: a displaced transaction keeps its journal, and cannot commit by removing another", () =>
  withPair(({ server, root }) => put(server, root, "db", ROLLBACK), async (pair) => {
    const { a, b } = pair;
    const displaced = new Descriptor(a, "db").lock();
    const journal = new Descriptor(a, "db-journal", O.RDWR, true).write("\0");
    overwrite(b, "db", ROLLBACK + "b");
    await meet(pair);
    journal.write(JOURNAL, 0);
    displaced.write(ROLLBACK + "a");
    journal.close();
    const current = new Descriptor(a, "db").lock();
    assert.throws(() => remove(a, "db-journal"), { code: "EACCES" });
    displaced.close();
    remove(a, "db-journal");
    current.close();
    assert.deepEqual(await meet(pair), ["db = b", "db.conflict = a", "db.conflict-journal = journal"]);
  }));

Deno.test("open files: a reconnected client learns how other replicas changed its file", () =>
  withPair(
    ({ server, root }) => ["own", "longer", "other"].forEach((name) => put(server, root, name, "0")),
    async (pair) => {
      const { a, b } = pair;
      const files = ["own", "longer", "other"].map((name) => {
        const dentry = walk(a.server, a.root, name);
        const { version } = a.server.qid(dentry);
        rewrite(a.server, dentry, "0a");
        return { place: dentry, version };
      });
      await meet(pair);
      now(b.server.setattr(walk(b.server, b.root, "own"), { mode: 0o600 }, undefined, call));
      overwrite(b, "longer", "0ab");
      overwrite(b, "other", "0bb");
      await meet(pair);
      const answers = files.map(({ place, version }) =>
        new TextDecoder().decode(now(a.server.getxattr(place, OTHERS_CHANGE_XATTR + version, call)))
      );
      assert.deepEqual(answers, ["none", "continued", "replaced"]);
    },
  ));

/** Opens `db` in WAL mode. */
function connect(side: Side, creates: boolean) {
  const db = new Descriptor(side, "db").lock();
  const wal = new Descriptor(side, "db-wal", O.RDWR, creates);
  const shm = new Descriptor(side, "db-shm", O.RDWR, creates).lock();
  return { db, wal, shm, close: () => [db, wal, shm].forEach((each) => each.close()) };
}

const withDatabase = (act: (pair: Pair) => Promise<void>) =>
  withPair(({ server, root }) => put(server, root, "db", WAL_MODE + "0"), act);

Deno.test("open files: a database with a log keeps its names when another copy checkpoints and removes the log", () =>
  withDatabase(async (pair) => {
    const { a, b } = pair;
    const { wal, shm, close } = connect(a, true);
    wal.write(WAL + "1");
    shm.write("index");
    await meet(pair);
    overwrite(b, "db", WAL_MODE + "01");
    remove(b, "db-wal", "db-shm");
    await meet(pair);
    wal.write("2");
    close();
    assert.deepEqual(await meet(pair), ["db = 0", "db-shm = index", "db-wal = 12", "db.conflict = 01"]);
  }));

Deno.test("open files: of two logs for one database, the one that loses gets a database of its own", async () => {
  for (const isInTurn of [false, true]) {
    await withDatabase(async (pair) => {
      const first = connect(pair.a, true);
      first.wal.write(WAL + "a");
      first.shm.write("a");
      if (isInTurn) await meet(pair);
      const second = connect(pair.b, !isInTurn);
      second.wal.write(WAL + "b");
      second.shm.write("b");
      await meet(pair);
      first.wal.write("a");
      second.wal.write("b");
      first.close();
      second.close();
      const files = await meet(pair);
      const [won, lost] = isInTurn || files.includes("db-wal = bb") ? "ba" : "ab";
      assert.deepEqual(files, [
        "db = 0",
        `db-shm = ${won}`,
        `db-wal = ${won}${won}`,
        "db.conflict = 0",
        `db.conflict-shm = ${lost}`,
        `db.conflict-wal = ${lost}${lost}`,
      ]);
    });
  }
});

Deno.test("open files: two replicas that merely have a database open converge", () =>
  withDatabase(async (pair) => {
    const connections = [pair.a, pair.b].map((side) => connect(side, true));
    connections.forEach(({ shm }, i) => shm.write(`index ${i}`));
    assert.deepEqual(await meet(pair), ["db = 0", "db-shm = index 1", "db-wal = "]);
    for (const { close } of connections) close();
  }));

Deno.test("open files: a log that was left behind is never shown beside a database that was changed without it", () =>
  withDatabase(async (pair) => {
    const { a, b, receive } = pair;
    put(a.server, a.root, "db-wal", WAL + "a");
    overwrite(b, "db", WAL_MODE + "b");
    await receive(b, a);
    assert.deepEqual(filesOf(b), ["db = b", "db-wal.conflict = a"]);
    assert.deepEqual(await meet(pair), ["db = 0", "db-wal = a", "db.conflict = b"]);
    // With the log in sight it is no conflict.
    overwrite(b, "db", WAL_MODE + "0a");
    remove(b, "db-wal");
    assert.deepEqual(await meet(pair), ["db = 0a", "db.conflict = b"]);
  }));

Deno.test("open files: a restore does not change a database under its connection", () =>
  withDatabase(async ({ a }) => {
    put(a.server, a.root, "dbs", "old");
    await a.store.snapshot("early", "me");
    const connection = connect(a, true);
    connection.wal.write(WAL + "a");
    await a.store.snapshot("late", "me");
    overwrite(a, "dbs", "new");
    for (const [name, ...path] of [["early"], ["early", "db"], ["late", "db-wal"]]) {
      await assert.rejects(a.store.restore(name, path, "refused", "me"), /SQLite database \/db is open/);
    }
    await a.store.restore("early", ["dbs"], "beside", "me");
    assert.deepEqual(filesOf(a), ["db = 0", "db-shm = ", "db-wal = a", "dbs = old"]);
    connection.close();
    await a.store.restore("early", [], "closed", "me");
    assert.deepEqual(filesOf(a), ["db = 0", "dbs = old"]);
  }));

Deno.test("open files: other files with the suffixes of SQLite are left alone", () =>
  withPair(({ server, root }) => put(server, root, "work", "0"), async (pair) => {
    put(pair.a.server, pair.a.root, "work-journal", "a");
    overwrite(pair.b, "work", "b");
    assert.deepEqual(await meet(pair), ["work = b", "work-journal = a"]);
  }));

Deno.test("open files: a conflict file that was removed while it was open comes back at its next write", () =>
  withPair(({ server, root }) => {
    for (const name of ["lost", "plain"]) put(server, root, name, "");
  }, async (pair) => {
    const opened = ["lost", "plain"].map((name) => new Descriptor(pair.a, name).write("A"));
    overwrite(pair.b, "lost", ...Array(20).fill("BBB"));
    await meet(pair);
    remove(pair.a, ...opened.map(({ path }) => path));
    assert.deepEqual(await meet(pair), ["lost = BBB"]);
    for (const descriptor of opened) descriptor.write("2").close();
    assert.deepEqual(await meet(pair), ["lost = BBB", "lost.conflict = A2"]);
  }));

Deno.test("open files: a file is protected from merges until its last writer closes it", () => {
  const files = new OpenFiles({});
  const dentry = { inode: { ino: 7, nlink: 0 }, name: "f", path: "/f" };
  const reader = { writes: false, append: false };
  const appender = { writes: true, append: true };
  const writer = { writes: true, append: false };
  const use = () => files.uses().get(7);
  for (const descriptor of [reader, appender, writer]) files.opened(dentry, descriptor);
  assert.equal(use(), "unused");
  files.beforeWriting(dentry, "me");
  files.closed(dentry, reader);
  assert.equal(use(), "private");
  files.closed(dentry, writer);
  assert.equal(use(), "shared");
  assert.ok(files.hasWriter(dentry.inode));
  files.checkCurrent(dentry, true);
  files.closed(dentry, appender);
  assert.equal(use(), undefined);
  assert.ok(!files.hasWriter(dentry.inode));
  assert.throws(() => files.checkCurrent(dentry, true), { code: "ESTALE" });
});

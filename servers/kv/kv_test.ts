import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { type FileServer, O, Tree } from "../../9p/mod.ts";
import { faultTest, pathsIn, withFault } from "../../tests/io_errors/inject.ts";
import { until } from "../../tests/support/slowness.ts";
import { remote } from "../remote/mod.ts";
import { kvFiles } from "./files.ts";
import { LIMITS, type Limits, VALUE_BYTES_MAX } from "./limits.ts";
import { OpenFiles } from "./open_files.ts";
import { refusedValues } from "./refused_values.ts";
import { Store } from "./store.ts";

const bytes = (text: string) => new TextEncoder().encode(text);

async function rig(limits: Partial<Limits> = {}) {
  const stack = new AsyncDisposableStack();
  const folder = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const clock = { ms: 0 };
  const store = stack.use(new Store(folder, { ...LIMITS, ...limits }, () => clock.ms));
  const files = kvFiles(
    new OpenFiles(store),
    { name: "me", group: "me" },
    refusedValues(folder, () => {}),
  ) as FileServer;
  const server = stack.use(
    await served(files, {}, (name) => ({ name, groups: new Set(), standing: "claimed" })),
  );
  const as = async (uname: string) => stack.use(await Tree.dial(server.address, { uname }));
  const tree = await as("ann");
  const names = async (path: string) =>
    (await Array.fromAsync(tree.list(path))).map(({ name }) => name).sort();
  return {
    tree,
    as,
    clock,
    folder,
    names,
    server,
    store,
    put: (path: string, text: string) => tree.writeFile(path, text),
    status: async () => JSON.parse(await tree.readText("/status.json")),
    async keys(dir = "/keys") {
      const all: Record<string, string> = {};
      for (const name of await names(dir)) all[name] = await tree.readText(`${dir}/${name}`);
      return all;
    },
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("kv: keys are files, and each change is a line of the log", async () => {
  await using it = await rig();
  await it.put("/keys/a", "one");
  await it.put("/keys/empty", "");
  await it.put("/keys/new\n9 line", "two");
  const { qid } = await it.tree.stat("/keys/new\n9 line");
  await it.tree.rename("/keys/new\n9 line", "/keys/a");
  assert.equal((await it.tree.stat("/keys/a")).qid.path, qid.path);
  await it.tree.setattr("/keys/a", { size: 2, mode: 0o600 });
  assert.deepEqual(await it.keys(), { a: "tw", empty: "" });
  await it.tree.remove("/keys/empty");
  assert.deepEqual(await it.status(), { commit: 6, oldest: 0, keys: 1, bytes: 2, transactions: 0 });
  assert.deepEqual(
    (await it.tree.readText("/log")).replaceAll(" 1970-01-01T00:00:00.000Z ann", "").split("\n"),
    [
      "1 write +a",
      "2 write +empty",
      "3 write +'new\\u{a}9 line'",
      "4 rename -'new\\u{a}9 line' +a",
      "5 write +a",
      "6 remove -empty",
      "",
    ],
  );
  assert.deepEqual(JSON.parse(await it.tree.readText("/log.json"))[5].removed, ["empty"]);
  await assert.rejects(it.put("/a", "x"), { code: "EPERM" });
  await assert.rejects(it.tree.mkdir("/keys/dir"), { code: "EPERM" });
  await assert.rejects(it.put("/log", "x"), { code: "EACCES" });
});

Deno.test("kv: a removed key has attributes while it is open, also by a fid that is not", async () => {
  await using it = await rig();
  await it.put("/keys/a", "old");
  await using walked = await it.tree.walk("/keys/a");
  {
    await using _reader = await it.tree.open("/keys/a");
    await it.tree.remove("/keys/a");
    const { size, nlink } = await walked.getattr();
    assert.deepEqual({ size, nlink }, { size: 3, nlink: 0 });
    await assert.rejects(it.tree.stat("/keys/a"), { code: "ENOENT" });
  }
  await assert.rejects(walked.getattr(), { code: "ENOENT" });
});

Deno.test("kv: a value changes whole, at close, and appends do not overwrite each other", async () => {
  await using it = await rig();
  await it.put("/keys/a", "old");
  await using reader = await it.tree.open("/keys/a");
  const writer = await it.tree.open("/keys/a", O.WRONLY | O.TRUNC);
  const creator = await it.tree.create("/keys/b", 0o644, O.WRONLY);
  for (const file of [writer, creator]) await file.write(0, bytes("new"));
  assert.deepEqual(await it.keys(), { a: "old" });
  await assert.rejects(it.tree.readText("/keys/b"), { code: "ENOENT" });
  await assert.rejects(it.tree.create("/keys/b", 0o644, O.WRONLY), { code: "EEXIST" });
  await it.tree.rename("/keys/b", "/keys/c");
  await Promise.all([writer.close(), creator.close()]);
  assert.deepEqual(await reader.readBytes(0, 10), bytes("old"));

  const appenders = await Promise.all([1, 2].map(() => it.tree.open("/keys/a", O.WRONLY | O.APPEND)));
  for (const [i, file] of appenders.entries()) await file.write(0, bytes(`${i}`));
  await appenders[0].fsync();
  await appenders[0].write(0, bytes("2"));
  for (const file of appenders.toReversed()) await file.close();
  assert.deepEqual(await it.keys(), { a: "new012", c: "new" });
});

Deno.test("kv: a failed write, a lost client and a removed key store nothing", async () => {
  await using it = await rig({ keys: 2 });
  await it.put("/keys/a", "old");
  for (const name of ["a", "b"]) {
    await assert.rejects(it.put(`/keys/${name}`, "x".repeat(VALUE_BYTES_MAX + 1)), { code: "EFBIG" });
    const other = await it.as("bob");
    await (await other.openOrCreate(`/keys/${name}`)).write(0, bytes("half"));
    await other.client[Symbol.asyncDispose]();
  }
  const temporary = await it.tree.create("/keys/c", 0o644, O.WRONLY);
  await it.tree.remove("/keys/c");
  await temporary.write(0, bytes("gone"));
  await temporary.close();
  await it.put("/keys/d", "");
  await assert.rejects(it.put("/keys/e", ""), { code: "EDQUOT" });
  assert.deepEqual(await it.keys(), { a: "old", d: "" });
});

Deno.test("kv: behind a connection that breaks, a half-written value fails at its next write or its close", async () => {
  await using it = await rig();
  await it.put("/keys/a", "old");
  await using through = remote(it.server.address, { uname: "ann" });
  await using node = await served(through.server as FileServer);
  await using tree = await Tree.dial(node.address);
  const [first, second, synced] = await Promise.all(
    ["a", "b", "c"].map((name) => tree.openOrCreate(`/keys/${name}`)),
  );
  for (const file of [first, second, synced]) await file.write(0, bytes("half"));
  await synced.fsync();
  const cut = await tree.open("/keys/a", O.WRONLY);
  await cut.setattr({ size: 0 });
  it.server.cut();
  await assert.rejects(cut.write(0, bytes("x")), { code: "EIO" });
  await assert.rejects(first.write(4, bytes("more")), { code: "EIO" });
  await assert.rejects(second.close(), { code: "EIO" });
  await synced.close();
  assert.deepEqual([await tree.readText("/keys/a"), await tree.readText("/keys/c")], ["old", "half"]);
  await assert.rejects(tree.stat("/keys/b"), { code: "ENOENT" });
});

Deno.test("kv: a transaction sees its snapshot, and commits all or nothing", async () => {
  await using it = await rig();
  for (const name of ["a", "b", "c", "other"]) await it.put(`/keys/${name}`, name);
  await it.tree.mkdir("/tx/t");
  await it.tree.mkdir("/tx/look");
  await it.put("/tx/t/keys/a", "A");
  await it.tree.remove("/tx/t/keys/b");
  await it.tree.rename("/tx/t/keys/c", "/tx/t/keys/d");
  await it.put("/keys/other", "changed");
  assert.deepEqual(await it.names("/tx/t/keys"), ["a", "d", "other"]);
  await assert.rejects(it.tree.rename("/tx/t/keys/a", "/keys/a"), { code: "EXDEV" });
  const open = await it.tree.openOrCreate("/tx/t/keys/e");
  await assert.rejects(it.put("/tx/t/ctl", "commit"), { code: "ETXTBSY" });
  await open.close();
  assert.deepEqual(await it.keys(), { a: "a", b: "b", c: "c", other: "changed" });
  await it.put("/tx/t/ctl", "commit\n");
  assert.deepEqual(await it.keys(), { a: "A", d: "c", e: "", other: "changed" });
  assert.match(await it.tree.readText("/log"), / ann commit t -b -c \+a \+d \+e\n$/);

  assert.deepEqual(await it.keys("/tx/look/keys"), { a: "a", b: "b", c: "c", other: "other" });
  await it.put("/tx/look/ctl", "commit");
  for (const end of [() => it.put("/tx/t/ctl", "abort"), () => it.tree.remove("/tx/t")]) {
    await it.tree.mkdir("/tx/t");
    await it.put("/tx/t/keys/a", "never");
    await end();
  }
  assert.deepEqual([await it.names("/tx"), (await it.status()).commit], [[], 6]);
});

Deno.test("kv: a transaction that has lost a write cannot commit the others", async () => {
  await using it = await rig();
  const losses = {
    "a failed write": () => assert.rejects(it.put("/tx/t/keys/b", "x".repeat(VALUE_BYTES_MAX + 1))),
    async "a lost client"() {
      const other = await it.as("ann");
      await (await other.openOrCreate("/tx/t/keys/b")).write(0, bytes("half"));
      await other.client[Symbol.asyncDispose]();
      await until("the key is closed", async () => !(await it.tree.stat("/tx/t/keys/b").catch(() => {})));
    },
  };
  for (const [name, lose] of Object.entries(losses)) {
    await it.tree.mkdir("/tx/t");
    await it.put("/tx/t/keys/a", "A");
    await lose();
    await assert.rejects(it.put("/tx/t/ctl", "commit"), { code: "EIO" }, name);
    await it.tree.remove("/tx/t");
  }
  assert.deepEqual(await it.keys(), {});
});

Deno.test("kv: a limit refuses the write, as shells do not check close", async () => {
  await using it = await rig({ keys: 2, bytes: 10 });
  const refuses = async (name: string, text: string) => {
    await using file = await it.tree.openOrCreate(`/keys/${name}`);
    await assert.rejects(file.write(0, bytes(text)), { code: "EDQUOT" }, name);
    await file.close().catch(() => {});
  };
  await it.put("/keys/a", "123456");
  await refuses("b", "12345");
  await it.put("/keys/b", "1234");
  await refuses("c", "1");
  await refuses("a", "1234567");
  await it.put("/keys/a", "abcdef");
  assert.deepEqual(await it.keys(), { a: "abcdef", b: "1234" });
});

Deno.test("kv: a commit fails where anything that its transaction has seen has changed", async () => {
  await using it = await rig();
  const cases: Record<string, [inside: () => Promise<unknown>, outside: () => Promise<unknown>]> = {
    "both write": [() => it.put("/tx/t/keys/a", "1"), () => it.put("/keys/a", "2")],
    "a read": [() => it.tree.readText("/tx/t/keys/a"), () => it.put("/keys/a", "3")],
    "a removal": [() => it.tree.stat("/tx/t/keys/a"), () => it.tree.remove("/keys/a")],
    "a missing key": [() => assert.rejects(it.tree.stat("/tx/t/keys/a")), () => it.put("/keys/a", "4")],
    "a listing": [() => it.names("/tx/t/keys"), () => it.put("/keys/b", "5")],
    "a rollback": [() => it.tree.stat("/tx/t/keys/a"), () => it.put("/ctl", "rollback 1")],
  };
  for (const [name, [inside, outside]] of Object.entries(cases)) {
    await it.tree.mkdir("/tx/t");
    await inside();
    await it.put("/tx/t/keys/result", name);
    await outside();
    await assert.rejects(it.put("/tx/t/ctl", "commit"), { code: "EBUSY" }, name);
  }
  assert.deepEqual(await it.keys(), { a: "2" });
});

Deno.test("kv: a transaction is its user's alone, and ends when it is abandoned", async () => {
  await using it = await rig({ idleSec: 10 });
  const bob = await it.as("bob");
  await it.tree.mkdir("/tx/t");
  it.clock.ms = 9000;
  await it.put("/tx/t/keys/a", "secret");
  assert.deepEqual(await Array.fromAsync(bob.list("/tx")), []);
  await using dir = await bob.walk("/tx/t");
  for (const name of ["keys", "ctl", "status"]) await assert.rejects(dir.walk([name]), { code: "EACCES" });
  await assert.rejects(bob.remove("/tx/t"), { code: "EACCES" });
  await assert.rejects(bob.mkdir("/tx/t"), { code: "EEXIST" });
  it.clock.ms = 18_000;
  assert.equal(
    await it.tree.readText("/tx/t/status"),
    "base 0\ntouched 1\nchanged 1\nbytes 6\nexpires 1970-01-01T00:00:19.000Z\n",
  );
  await using ctl = await it.tree.open("/tx/t/ctl", O.WRONLY);
  it.clock.ms = 19_000;
  await bob.mkdir("/tx/t");
  await assert.rejects(ctl.write(0, bytes("commit")), { code: "ENOENT" });
  assert.deepEqual(it.store.history.db.all("SELECT * FROM touched"), []);
  for (let i = 1; i < 64; i++) await bob.mkdir(`/tx/${i}`);
  await assert.rejects(bob.mkdir("/tx/more"), { code: "EDQUOT" });
  await it.tree.mkdir("/tx/more");
});

Deno.test("kv: a rollback is a commit, and history is bounded", async () => {
  await using it = await rig({ historyCommits: 3, historyBytes: 20_000 });
  await it.put("/keys/a", "1");
  await it.put("/keys/b", "2");
  await it.tree.rename("/keys/a", "/keys/b");
  await it.put("/ctl", "rollback 2\n");
  assert.deepEqual(await it.keys(), { a: "1", b: "2" });
  await it.put("/ctl", "rollback 3");
  assert.deepEqual(await it.keys(), { b: "1" });
  for (const line of ["rollback 1", "rollback 6", "rollback", "commit"]) {
    await assert.rejects(it.put("/ctl", line), { code: "EINVAL" }, line);
  }
  await it.tree.mkdir("/tx/t");
  for (let i = 0; i < 5; i++) await it.put("/keys/b", "newer");
  assert.equal(await it.tree.readText("/tx/t/keys/b"), "1");
  assert.equal(JSON.parse(await it.tree.readText("/log.json")).length, 3);
  for (let i = 0; i < 3; i++) await it.put("/keys/b", "x".repeat(15_000));
  assert.deepEqual(await it.status(), { commit: 13, oldest: 12, keys: 1, bytes: 15_000, transactions: 0 });
  assert.equal(it.store.history.db.all("SELECT name FROM versions").length, 2);
});

Deno.test("kv: a key whose last write failed replaces no other", async () => {
  await using it = await rig();
  await it.put("/keys/a", "old");
  await it.put("/keys/tmp", "");
  const file = await it.tree.open("/keys/tmp", O.WRONLY);
  await assert.rejects(file.write(VALUE_BYTES_MAX, bytes("x")), { code: "EFBIG" });
  await assert.rejects(it.tree.rename("/keys/tmp", "/keys/a"), { code: "EIO" });
  await file.close();
  await assert.rejects(it.tree.rename("/keys/tmp", "/keys/a"), { code: "EIO" });
  await using closedLate = await it.tree.open("/keys/tmp", O.WRONLY);
  await closedLate.write(0, bytes("new"));
  await it.tree.rename("/keys/tmp", "/keys/a");
  assert.deepEqual(await it.keys(), { a: "new" });
});

faultTest("kv: a value is acknowledged only once the disk has synced it", async () => {
  await using it = await rig();
  // SQLite syncs the start of its log in any case.
  await it.put("/keys/a", "synced");
  await withFault(
    { call: "fsync", error: "EIO", paths: pathsIn(it.folder) },
    () => assert.rejects(it.put("/keys/a", "not synced"), { code: "EIO" }),
  );
  assert.deepEqual(await it.keys(), { a: "synced" });
});

Deno.test("kv: appends without O_APPEND keep every line, whichever length their kernel believes", async () => {
  await using it = await rig();
  await it.put("/keys/a", "0\n");
  const [first, second] = await Promise.all([1, 2].map(() => it.tree.open("/keys/a", O.WRONLY)));
  await first.write(2, bytes("out\n"));
  await second.write(6, bytes("error\n"));
  for (const file of [first, second]) await file.close();
  assert.equal(await it.tree.readText("/keys/a"), "0\nout\nerror\n");

  await using ninepfuse = await Tree.dial(it.server.address, {
    uname: "ann",
    dialects: ["9P2000"],
    msize: 8192,
  });
  for (const [believed, real] of [["0\n", "0\n1\n"], ["", "1\n"], ["0\n1\n", "0\n"], ["0\n", ""]]) {
    await it.put("/keys/a", believed);
    const file = await ninepfuse.walk("/keys/a");
    await file.getattr();
    await it.put("/keys/a", real);
    await file.open(O.WRONLY);
    await file.write(believed.length, bytes("2\n"));
    await file.close();
    assert.equal(await it.tree.readText("/keys/a"), `${real}2\n`);
  }
});

Deno.test("kv: a write in place and a creator's whole value are no appends", async () => {
  await using it = await rig();
  const creator = await it.tree.create("/keys/a", 0o644, O.WRONLY);
  await creator.write(0, bytes("first\n"));
  await it.put("/keys/a", "second\n");
  await creator.close();
  const editor = await it.tree.open("/keys/a", O.WRONLY);
  await editor.write(1, bytes("I"));
  await editor.close();
  assert.equal(await it.tree.readText("/keys/a"), "fIrst\n");
});

import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { O, READS_XATTR, type Tree } from "../../9p/mod.ts";
import { until } from "../../tests/support/slowness.ts";
import { connect, files, folder, type Items, NineError } from "../mod.ts";

const utf8 = new TextEncoder();
const namesIn = async (tree: Tree, path: string) =>
  (await Array.fromAsync(tree.list(path))).map(({ name }) => name);

Deno.test("files serves fixed contents, functions and folders", async () => {
  let reads = 0;
  await using tree = await connect(files({
    fixed: "text",
    bytes: new Uint8Array([0, 255]),
    count: () => `${++reads}`,
    sub: { large: () => Promise.resolve("x".repeat(2_000_000)), deeper: {} },
    verbs: folder({ read: () => "a file named read" }),
    hidden: { read: () => "", isListed: false },
  }));
  assert.deepEqual(await namesIn(tree, "/"), ["fixed", "bytes", "count", "sub", "verbs"]);
  assert.equal(await tree.readText("/fixed"), "text");
  assert.deepEqual(await tree.readFile("/bytes"), new Uint8Array([0, 255]));
  assert.deepEqual([await tree.readText("/count"), await tree.readText("/count")], ["1", "2"]);
  assert.equal((await tree.readFile("/sub/large")).byteLength, 2_000_000);
  assert.equal(await tree.readText("/sub/deeper/../../verbs/read"), "a file named read");
  assert.equal(await tree.readText("/hidden"), "");
  for (const path of ["/none", "/constructor", "/__proto__"]) {
    await assert.rejects(tree.stat(path), { code: "ENOENT" });
  }
  await assert.rejects(tree.writeFile("/fixed", "x"), { code: "EACCES" });
});

Deno.test("files passes writes on, and their errors back", async () => {
  const got: unknown[] = [];
  await using tree = await connect(files({
    text: { write: (text) => got.push(text) },
    binary: { writeBytes: (data, offset) => got.push([offset, ...data]), mode: 0o222 },
    refusing: { write: () => Promise.reject(new NineError("EPERM", "No")) },
  }));
  await using text = await tree.open("/text", O.WRONLY | O.TRUNC);
  const bytes = utf8.encode("aé");
  await text.write(0, bytes.subarray(0, 2));
  await text.write(2, bytes.subarray(2));
  await using binary = await tree.open("/binary", O.WRONLY);
  await binary.write(7, new Uint8Array([255]));
  assert.deepEqual(got, ["a", "é", [7, 255]]);
  await assert.rejects(tree.writeFile("/text", new Uint8Array([255])), { code: "EILSEQ" });
  await assert.rejects(tree.writeFile("/text", "x".repeat(40_000)), { code: "EMSGSIZE" });
  await assert.rejects(tree.writeFile("/refusing", "x"), { code: "EPERM" });
  await assert.rejects(tree.readFile("/text"), { code: "EACCES" });
  assert.deepEqual(
    [(await text.getattr()).mode & 0o777, (await binary.getattr()).mode & 0o777],
    [0o200, 0o222],
  );
});

Deno.test("a folder's items may change, and a file keeps its qid in another process", async () => {
  const items: Record<string, string> = { a: "1" };
  const make = () =>
    files({
      now: folder(() => Promise.resolve(items)),
      upper: folder({}, (name) => name === "no" ? undefined : name.toUpperCase()),
    });
  await using tree = await connect(make);
  await using other = await connect(make);
  assert.deepEqual((await tree.stat("/now/a")).qid, (await other.stat("/now/a")).qid);
  delete items.a;
  for (let i = 0; i < 3000; i++) items[`file${i}`] = `${i}`;
  assert.deepEqual(await namesIn(tree, "/now"), Object.keys(items));
  assert.equal(await tree.readText("/now/file7"), "7");
  await assert.rejects(tree.stat("/now/a"), { code: "ENOENT" });
  assert.equal(await tree.readText("/upper/any"), "ANY");
  await assert.rejects(tree.stat("/upper/no"), { code: "ENOENT" });
});

Deno.test("a stream's reader waits, loses nothing by a cancelled read, and ends the stream by closing", async () => {
  const events = new EventEmitter();
  await using tree = await connect(files({
    news: {
      async *stream({ signal }) {
        for await (const [text] of on(events, "news", { signal })) yield text;
      },
    },
    short: {
      async *stream() {
        yield* ["a", "", "b"];
      },
    },
  }));
  assert.equal(await tree.readText("/short"), "ab");
  const file = await tree.open("/news");
  assert.deepEqual(await file.getxattr(READS_XATTR), utf8.encode("waiting"));
  const into = new Uint8Array(2);
  const cancel = new AbortController();
  const cancelled = file.read(0, into, cancel.signal);
  await until("the read waits", () => events.listenerCount("news") === 1);
  cancel.abort();
  await assert.rejects(cancelled);
  events.emit("news", "abc");
  const next = async () => new TextDecoder().decode(into.subarray(0, await file.read(0, into)));
  assert.deepEqual([await next(), await next()], ["ab", "c"]);
  await file.close();
  await until("the stream has ended", () => events.listenerCount("news") === 0);
});

Deno.test("files names the item that is wrong", () => {
  const wrong = (items: unknown) => () => files(items as never);
  assert.throws(wrong({ a: { b: 7 } }), /\/a\/b is a value of type Number/);
  assert.throws(wrong({ a: undefined }), /\/a is undefined/);
  assert.throws(wrong({ a: { read() {}, wirte() {} } }), /\/a has a file's functions, and also wirte/);
  assert.throws(wrong({ a: { read() {}, stream() {} } }), /only one of/);
  assert.throws(wrong({ "a/b": "" }), /contains a slash/);
});

Deno.test("connect removes the state folder that it made", async () => {
  const tree = await connect(({ stateFolder }) => files({ stateFolder }));
  const path = await tree.readText("/stateFolder");
  assert.ok(Deno.statSync(path).isDirectory);
  await tree[Symbol.asyncDispose]();
  assert.throws(() => Deno.statSync(path), Deno.errors.NotFound);
});

Deno.test("the lookups after a listing share one call of list, and reads stay fresh", async () => {
  using stack = new DisposableStack();
  let nowMs = performance.now();
  performance.now = () => nowMs;
  stack.defer(() => void Reflect.deleteProperty(performance, "now"));
  const rows = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`row${i}`, "old"]));
  let calls = 0;
  const counted = (items: Items) => folder(() => (calls++, Promise.resolve({ ...items })));
  await using tree = await connect(files({
    api: counted({ rows: counted(rows) }),
    drop: { write: (name) => delete rows[name] },
  }));
  for (const name of await namesIn(tree, "/api/rows")) {
    nowMs += 100;
    await tree.stat(`/api/rows/${name}`);
  }
  assert.ok(calls <= 3, `${calls} calls`);
  rows.row1 = "new";
  assert.equal(await tree.readText("/api/rows/row1"), "new");
  rows.added = "";
  await tree.stat("/api/rows/added");
  await tree.writeFile("/drop", "row2");
  await assert.rejects(tree.stat("/api/rows/row2"), { code: "ENOENT" });
  delete rows.row3;
  nowMs += 1001;
  await assert.rejects(tree.stat("/api/rows/row3"), { code: "ENOENT" });
});

Deno.test("a bad name or item is left out of its folder, and logged once", async () => {
  using stack = new DisposableStack();
  const logged: string[] = [];
  stack.adopt(console.error, (error) => console.error = error);
  console.error = (line) => logged.push(line);
  const bad = {
    "AC/DC": "",
    "": "",
    "..": "",
    "a\0": "",
    "\ud83d": "",
    ["x".repeat(256)]: "",
    nothing: null as never,
  };
  await using tree = await connect(files({ bands: folder(() => ({ first: "", ...bad, last: "" })) }));
  for (const _ of [1, 2]) assert.deepEqual(await namesIn(tree, "/bands"), ["first", "last"]);
  assert.equal(logged.length, Object.keys(bad).length);
  assert.match(logged[0], /\/bands leaves out "AC\/DC".*slash/);
});

import assert from "node:assert/strict";
import { O, pathOfText, Tree } from "../../9p/mod.ts";
import { connect, document, files, folder, type FolderFunctions, NineError } from "../mod.ts";
import { served } from "../../9p/client/testing/served.ts";
import { keepTemporaryFiles } from "./unsaved_files.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const namesIn = (tree: Tree, path: string) => Array.fromAsync(tree.list(path), ({ name }) => name);

/** A folder of documents that starts with `a.txt`. `saves` has every call of `write`. */
function notes(more: (texts: Map<string, string>) => FolderFunctions = () => ({})) {
  const texts = new Map([["a.txt", "old text"]]);
  const saves: string[] = [];
  const note = (name: string) =>
    document({
      read: () => texts.get(name)!,
      async write(text) {
        saves.push(text);
        await new Promise((resolve) => setTimeout(resolve));
        if (text.endsWith("bad")) throw new NineError("EINVAL", "Refused");
        texts.set(name, text);
      },
    });
  const server = files(folder(() => Object.fromEntries(texts.keys().map((name) => [name, note(name)])), {
    create: (name) => name.endsWith(".txt") ? note(name) : undefined,
    remove: (name) => texts.delete(name),
    ...more(texts),
  }));
  return { texts, saves, server };
}

Deno.test("a document gets its whole contents once, at fsync or close", async () => {
  const { saves, server } = notes();
  await using tree = await connect(server);
  await (await tree.open("/a.txt", O.RDWR)).close();
  await using reader = await tree.open("/a.txt");
  const file = await tree.open("/a.txt", O.WRONLY | O.TRUNC);
  await file.write(0, bytes("aé").subarray(0, 2));
  await file.write(2, bytes("aé").subarray(2));
  assert.equal(await tree.readText("/a.txt"), "old text");
  await file.fsync();
  await file.fsync();
  await file.write(3, bytes("!"));
  await file.close();
  assert.deepEqual(saves, ["aé", "aé!"]);
  assert.equal((await tree.stat("/a.txt")).size, 4);
  assert.deepEqual(await reader.readBytes(0, 99), bytes("old text"));
});

Deno.test("a binary document keeps no old tail", async () => {
  let stored: Uint8Array = new Uint8Array(10).fill(255);
  await using tree = await connect(
    files({ upload: document({ read: () => stored, writeBytes: (data) => stored = data }) }),
  );
  await tree.writeFile("/upload", new Uint8Array([254, 253]));
  assert.deepEqual([...stored], [254, 253]);
  await tree.setattr("/upload", { size: 1 });
  await tree.setattr("/upload", { size: 3 });
  assert.deepEqual([...stored], [254, 0, 0]);
});

Deno.test("a truncation by name after an open saves no empty document", async () => {
  const { saves, server } = notes();
  await using tree = await connect(server);
  const file = await tree.open("/a.txt", O.WRONLY);
  await tree.setattr("/a.txt", { size: 0 });
  await file.write(0, bytes("new"));
  await file.close();
  assert.deepEqual(saves, ["new"]);
});

Deno.test("appends to a document at the same time all arrive", async () => {
  const { texts, server } = notes();
  await using tree = await connect(server);
  const opened = await Promise.all([0, 1, 2].map(() => tree.open("/a.txt", O.WRONLY | O.APPEND)));
  await Promise.all(opened.map((file, i) => file.write(0, bytes(`${i}`))));
  await Promise.all(opened.map((file) => file.close()));
  assert.equal(texts.get("a.txt"), "old text012");
});

Deno.test("a refused, oversized or abandoned draft changes nothing", async () => {
  const { texts, saves, server } = notes();
  {
    await using tree = await connect(server);
    const refused = await tree.open("/a.txt", O.WRONLY | O.TRUNC);
    await refused.write(0, bytes("bad"));
    await assert.rejects(refused.fsync(), { code: "EINVAL" });
    await assert.rejects(refused.close(), { code: "EINVAL" });
    const large = await tree.open("/a.txt", O.WRONLY | O.TRUNC);
    await assert.rejects(large.setattr({ size: 2 ** 40 }), { code: "EFBIG" });
    await assert.rejects(large.close(), { code: "EIO" });
    const gapped = await tree.open("/a.txt", O.WRONLY);
    await assert.rejects(gapped.write(99, bytes("x")), { code: "EINVAL" });
    await assert.rejects(gapped.close(), { code: "EIO" });
    await assert.rejects(tree.writeFile("/new.txt", new Uint8Array([255])), { code: "EILSEQ" });
    await assert.rejects(tree.stat("/new.txt"), { code: "ENOENT" });
    await assert.rejects(tree.setattr("/a.txt", { mode: 0o600 }), { code: "EPERM" });
    await (await tree.open("/a.txt", O.WRONLY | O.TRUNC)).write(0, bytes("half"));
  }
  assert.deepEqual([saves, [...texts]], [["bad"], [["a.txt", "old text"]]]);
});

Deno.test("clients create, rename and remove documents", async () => {
  for (const hasRename of [false, true]) {
    const { texts, saves, server } = notes((texts) =>
      hasRename ? { rename: (from, to) => texts.set(to, texts.get(from)!).delete(from) } : {}
    );
    await using tree = await connect(server);
    await tree.writeFile("/b.txt", "b");
    const { qid } = await tree.stat("/b.txt");
    await tree.rename("/b.txt", "/c.txt");
    assert.deepEqual(saves, hasRename ? ["b"] : ["b", "b"]);
    await tree.writeFile("/b.txt", "");
    assert.deepEqual((await tree.stat("/c.txt")).qid, qid);
    assert.notDeepEqual((await tree.stat("/b.txt")).qid, qid);
    const late = await tree.open("/a.txt", O.WRONLY | O.TRUNC);
    await tree.remove("/a.txt");
    await late.close();
    await assert.rejects(tree.writeFile("/typo", "x"), { code: "EPERM" });
    assert.deepEqual(Object.fromEntries(texts), { "b.txt": "", "c.txt": "b" });
  }
});

Deno.test("a temporary file reaches the server only when it replaces a document", async () => {
  const { texts, saves, server } = notes();
  await using tree = await connect(server);
  await tree.writeFile("/a.tmp", "bad");
  assert.deepEqual([saves, await namesIn(tree, "/")], [[], ["a.txt", "a.tmp"]]);
  await assert.rejects(tree.rename("/a.tmp", "/a.txt"), { code: "EINVAL" });
  await assert.rejects(tree.rename("/a.txt", "/a.txt~"), { code: "EPERM" });
  const file = await tree.open("/a.tmp", O.WRONLY | O.TRUNC);
  await file.write(0, bytes("good"));
  await tree.rename("/a.tmp", "/a.txt");
  await file.close();
  assert.deepEqual(
    [saves, texts.get("a.txt"), await namesIn(tree, "/")],
    [["bad", "good"], "good", [
      "a.txt",
    ]],
  );
});

Deno.test("a folder without documents stays read-only", async () => {
  await using tree = await connect(files({ ctl: { write() {} } }));
  assert.equal((await tree.stat("/")).mode & 0o777, 0o555);
  await assert.rejects(tree.writeFile("/ctl.tmp", ""), { code: "EROFS" });
  await assert.rejects(tree.remove("/ctl"), { code: "EROFS" });
});

Deno.test("a name that only resembles a temporary file's is refused", async () => {
  await using tree = await connect(notes().server);
  await assert.rejects(tree.create("/report.tmp", 0o600, O.WRONLY), { code: "EPERM" });
  await assert.rejects(tree.create("/sediments", 0o600, O.WRONLY), { code: "EEXIST" });
  for (
    const name of [
      "sedAb12Cd",
      "new.txt.tmp",
      "x.txt.part",
      "x.txt.partial",
      ".a.txt.71.tmp",
      "tmpa1b2c3d4.tmp",
    ]
  ) {
    await (await tree.create(`/${name}`, 0o600, O.WRONLY)).close();
  }
});

Deno.test("9pfuse looks a name up again after an editor has moved its file away", async () => {
  await using there = await served(notes().server);
  await using tree = await Tree.dial(there.address, { uname: "owner", dialects: ["9P2000"], msize: 8192 });
  const inodes = [await tree.walk("/a.txt"), await tree.walk("/a.txt")];
  await tree.rename("/a.txt", "/backup.txt");
  await tree.writeFile("/a.txt", "new");
  await assert.rejects((await inodes[0].clone()).open(O.WRONLY), { code: "ESTALE" });
  await tree.remove("/backup.txt");
  await assert.rejects((await inodes[1].clone()).open(O.RDONLY), { code: "ESTALE" });
});

Deno.test("a document whose last save failed replaces no other", async () => {
  const { texts, server } = notes();
  await using tree = await connect(server);
  await tree.writeFile("/b.txt", "");
  await assert.rejects(tree.writeFile("/b.txt", "bad"));
  await tree.rename("/b.txt", "/c.txt");
  await assert.rejects(tree.rename("/c.txt", "/a.txt"), { code: "EIO" });
  assert.equal(texts.get("a.txt"), "old text");
  await tree.writeFile("/c.txt", "good");
  await tree.rename("/c.txt", "/a.txt");
});

Deno.test("a temporary file whose save failed replaces nothing, and leaves nothing behind", async () => {
  using stack = new DisposableStack();
  const state = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const { texts, server } = notes();
  keepTemporaryFiles(server, state);
  Deno.mkdirSync(`${state}/.lux9-temporary`);
  Deno.symlinkSync("/dev/full", `${state}/.lux9-temporary/${pathOfText("/a.tmp")}.part`);
  await using tree = await connect(server);
  await assert.rejects(tree.writeFile("/a.tmp", "new"));
  await assert.rejects(tree.rename("/a.tmp", "/a.txt"));
  assert.equal(texts.get("a.txt"), "old text");
  assert.deepEqual([await namesIn(tree, "/"), [...Deno.readDirSync(state)]], [["a.txt"], []]);
});

/** Tree translators in one node: by paths and recipes, as inputs, and under policies. */
import { deepStrictEqual, match, ok, rejects, strictEqual } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { O, S, type Tree } from "../../9p/mod.ts";
import { EXPLAIN_XATTR, NOTES_XATTR } from "../../servers/computed/mod.ts";
import { wasmOf } from "../../translators/wasmtime/wat.ts";
import { theLibrary } from "../../translators/engine/testing/fixture.ts";
import { outcome, ruledNode, tempFolder } from "../policies/ruled_node.ts";
import { MTIME_SEC, tar, zip, zipParts } from "./archives.ts";
import { names, whyNot } from "./computing_node.ts";
import { text } from "../support/read_tree.ts";

const reason = whyNot();
if (reason) console.log(`SKIP tree translators: ${reason}`);

const SITE = { "index.txt": "b\na\n", "docs/one.txt": "1\n", "docs/two.txt": "2\n", "secret/key": "k\n" };

async function xattr(tree: Tree, path: string, name: string): Promise<string> {
  await using file = await tree.walk(path);
  return new TextDecoder().decode(await file.getxattr(name));
}

Deno.test({ name: "tree translators", ignore: reason !== undefined }, async ({ step }) => {
  using folder = tempFolder();
  await using node = await ruledNode(`mounts: [{ at: /data, mem: {} }, { at: /host, host: ${folder.path} }]`);
  const { owner } = node;
  const read = (path: string) => text(owner, path);
  const runs = async (name: string): Promise<number> =>
    JSON.parse(await read(`/translators/built-in/${name}/stats.json`)).runs;
  const lastError = async () => (await read("/log/errors")).trimEnd().split("\n").at(-1)!;
  await owner.writeFile("/data/site.zip", zip(SITE), 0o644);
  await owner.writeFile("/data/site.fn", "from: site.zip\npipe: zip\n", 0o644);

  await step("a path and a recipe show the same directory, which is read-only", async () => {
    for (const top of ["/x/zip/data/site.zip", "/data/site"]) {
      deepStrictEqual(await names(owner, top), ["index.txt", "docs", "secret"]);
      deepStrictEqual(await names(owner, `${top}/docs`), ["one.txt", "two.txt"]);
      strictEqual(await read(`${top}/docs/../index.txt`), "b\na\n");
      strictEqual((await owner.stat(`${top}/index.txt`)).size, 4);
      await rejects(read(`${top}/none`), { code: "ENOENT" });
      await rejects(read(`${top}/index.txt/none`), { code: "ENOTDIR" });
      await rejects(owner.writeFile(`${top}/index.txt`, ""), { code: "EROFS" });
      await rejects(owner.mkdir(`${top}/new`));
      await rejects(owner.writeFile(`${top}/new`, ""));
      await rejects(owner.rename("/data/site.zip", `${top}/new`));
    }
    const listed = await Array.fromAsync(owner.list("/data"));
    strictEqual(listed.find(({ name }) => name === "site")!.qid.type, (await owner.stat("/data")).qid.type);
  });

  await step("equal contents are listed once, and only the members that are read are computed", async () => {
    await owner.writeFile("/host/copy.zip", zip(SITE));
    strictEqual(await read("/x/zip/host/copy.zip/index.txt"), "b\na\n");
    strictEqual(await runs("zip"), 2);
  });

  await step("a changed archive shows at once, while an open member keeps its contents", async () => {
    await using before = await owner.open("/x/zip/host/copy.zip/index.txt", O.RDONLY);
    await owner.writeFile("/host/copy.zip", zip({ "index.txt/now": "a directory" }));
    deepStrictEqual(await names(owner, "/x/zip/host/copy.zip"), ["index.txt"]);
    strictEqual(await read("/x/zip/host/copy.zip/index.txt/now"), "a directory");
    strictEqual(Buffer.from(await before.readBytes(0, 9)).toString(), "b\na\n");
  });

  await step("small members of a zip share a run, and a bad one fails alone", async () => {
    const many = (word: string) =>
      Buffer.from(zip(Object.fromEntries(Array.from({ length: 40 }, (_, i) => [i, `${word} ${i}`]))));
    for (const word of ["old", "new"]) {
      const before = await runs("zip");
      await owner.writeFile("/host/many.zip", many(word));
      for (let i = 0; i < 40; i++) strictEqual(await read(`/x/zip/host/many.zip/${i}`), `${word} ${i}`);
      strictEqual(await runs("zip"), before + 2);
    }
    const damaged = many("bad");
    // The CRC of the first member.
    damaged[damaged.indexOf("PK\x01\x02") + 16] ^= 1;
    await owner.writeFile("/host/many.zip", damaged);
    for (const pipeline of ["zip", "zip,head"]) {
      await rejects(read(`/x/${pipeline}/host/many.zip/0`), { code: "EIO" });
      strictEqual(await read(`/x/${pipeline}/host/many.zip/1`), "bad 1");
    }
  });

  await step("one member of a 3 GB zip is read without hashing the archive", async () => {
    const gapBytes = 3e9;
    const [members, directory] = zipParts(SITE, gapBytes);
    using file = Deno.createSync(join(folder.path, "large.zip"));
    file.writeSync(members);
    file.seekSync(gapBytes, Deno.SeekMode.Current);
    file.writeSync(directory);
    // A time in the future must not make every read look like a change.
    file.utimeSync(4e9, 4e9);
    const path = "/x/zip/host/large.zip/docs/two.txt";
    strictEqual(await read(path), "2\n");
    strictEqual(JSON.parse(await xattr(owner, path, EXPLAIN_XATTR)).inputs[0].stamped, true);
    file.seekSync(0, Deno.SeekMode.Start);
    file.writeSync(Buffer.from("XX"));
    await rejects(read("/x/zip/host/large.zip/index.txt"), { code: "EIO" });
  });

  await step(
    "a glob notes the archives that lack its member, and advice has the notes that no reader saw",
    async () => {
      await owner.writeFile("/data/q1.zip", zip({ sales: "1\n" }));
      await owner.writeFile("/data/q2.zip", zip({ other: "2\n" }));
      await owner.writeFile("/data/sum.fn", "from: /x/zip/data/q*.zip/sales\npipe: sort\n");
      const note = "/x/zip/data/q2.zip has no sales, and was left out";
      const level = async () => JSON.parse(await read("/overview.json")).level;
      const levelBefore = await level();
      strictEqual(await read("/data/sum"), "1\n");
      ok((await read("/advice")).includes(note));
      strictEqual(await level(), levelBefore, "status --check must not fail for it");
      strictEqual(await xattr(owner, "/data/sum", NOTES_XATTR), note);
      await read("/data/sum");
      ok(!(await read("/advice")).includes(note));
    },
  );

  await step("the last bytes of a long member wait for its CRC", async () => {
    const size = 4 << 20;
    const archive = Buffer.from(zip({ long: new Uint8Array(size) }));
    archive[archive.lastIndexOf("PK\x01\x02") + 16] ^= 1;
    await owner.writeFile("/data/crc.zip", archive);
    await using file = await owner.open("/x/zip/data/crc.zip/long", O.RDONLY);
    await rejects(file.readBytes(size - 10, 10), { code: "EIO" });
    match(await lastError(), /its CRC is/);
  });

  await step("a plain tar needs no run but its listing, and shows times, links and x bits", async () => {
    await owner.writeFile("/host/a.tar", tar({ "run*": "#!", "link@": "run", "../out": "o" }), 0o640);
    const top = "/x/tar/host/a.tar";
    const { mode, mtimeSec } = await owner.stat(`${top}/run`);
    deepStrictEqual([mode, mtimeSec], [S.IFREG | 0o550, MTIME_SEC]);
    deepStrictEqual([await owner.readlink(`${top}/link`), await read(`${top}/out`)], ["run", "o"]);
    strictEqual(await xattr(owner, top, NOTES_XATTR), 'tar: "../out" is shown as "out"');
    strictEqual(await runs("tar"), 1);
    await using open = await owner.open(`${top}/run`, O.RDONLY);
    await owner.writeFile("/host/a.tar", tar({ other: "xx", more: "" }));
    // Either the old bytes or an error: never bytes of the new archive.
    match(
      await open.readBytes(0, 2).then((bytes) => Buffer.from(bytes).toString(), ({ code }) => code),
      /^(#!|ESTALE)$/,
    );
  });

  await step("the members of a compressed tar share few runs", async () => {
    const files = Object.fromEntries(
      Array.from(
        { length: 60 },
        (_, i) => [`f${i}`, randomBytes(i === 30 ? 600_000 : 30_000).toString("hex")],
      ),
    );
    const archive = tar(files);
    // The second gzip member makes a restart cross a trailer.
    const gzipped = Buffer.concat([gzipSync(archive.subarray(0, 3.5e6)), gzipSync(archive.subarray(3.5e6))]);
    for (const packed of [gzipped, zstdCompressSync(archive)]) {
      await owner.writeFile("/host/packed", packed);
      const before = await runs("tar");
      for (const [name, contents] of Object.entries(files).reverse()) {
        ok(await read(`/x/tar/host/packed/${name}`) === contents, name);
      }
      ok(await runs("tar") - before <= 7);
    }
  });

  await step("members are inputs of paths and recipes, also in archives inside archives", async () => {
    const inner = gzipSync(tar({ "site.zip": zip(SITE), "a.json": '{"a": [true]}' }));
    await owner.writeFile("/data/outer.zip", zip({ "inner.tgz": inner }));
    for (
      const path of [
        "/x/zip,sort/data/site.zip/index.txt",
        "/x/sort/x/zip/data/site.zip/index.txt",
        "/x/sort/data/site/index.txt",
        "/x/zip,tar,zip,sort/data/outer.zip/inner.tgz/site.zip/index.txt",
        "/x/sort/x/zip/x/gunzip,tar/x/zip/data/outer.zip/inner.tgz/site.zip/index.txt",
      ]
    ) strictEqual(await read(path), "a\nb\n", path);
    strictEqual(await read("/x/zip,tar,json/data/outer.zip/inner.tgz/a.json/a/0"), "true\n");
    await owner.writeFile(
      "/data/all.fn",
      "from: [site/docs/*, /x/zip/data/site.zip/*.txt]\npipe: sort\n",
      0o644,
    );
    strictEqual(await read("/data/all"), "1\n2\na\nb\n");
    await owner.writeFile("/data/whole.fn", "from: site\npipe: sort\n");
    await rejects(read("/data/whole"), { code: "EISDIR" });
  });

  await step("a tree that is made from its own member is an error", async () => {
    for (const from of ["loop/a.zip", "/x/zip/data/loop/a.zip/b.zip"]) {
      await owner.writeFile("/data/loop.fn", `from: ${from}\npipe: zip\n`, 0o644);
      for (const tree of [owner, await node.as("ann")]) {
        await rejects(names(tree, "/data/loop"), { code: "ELOOP" });
      }
    }
  });

  await step("a folder with a tree can be removed, name by name", async () => {
    await owner.mkdir("/data/d");
    await owner.writeFile("/data/d/t.fn", "from: ../site.zip\npipe: zip\n");
    await owner.remove("/data/d/t/index.txt");
    await owner.remove("/data/d/t");
    await owner.remove("/data/d/t.fn");
    await owner.remove("/data/d");
  });

  await step("names and contents need the rights to read the archive and to compute with it", async () => {
    const ann = await node.as("ann");
    const peer = await node.as("node:beta");
    const tops = ["/x/zip/data/site.zip", "/data/site"];
    const tries = (tree: Tree) =>
      Promise.all(tops.flatMap((top) => [names(tree, top), text(tree, `${top}/index.txt`)]).map(outcome));
    for (const tree of [ann, peer]) deepStrictEqual(await tries(tree), Array(4).fill("ok"));
    for (const deny of ["read", "compute"]) {
      await node.rule({ deny, who: ["ann", "node:beta"], path: "/data/site.zip" });
      for (const tree of [ann, peer]) ok(!(await tries(tree)).includes("ok"), deny);
    }
    await node.rule({ allow: "read", who: "bob", path: "/data/site.zip" });
    await owner.setattr("/data/site.zip", { mode: 0o600 });
    deepStrictEqual(await tries(ann), Array(4).fill("EACCES"));
    await rejects(ann.stat("/data/site/docs"), { code: "EACCES" });
    deepStrictEqual(await tries(await node.as("bob")), Array(4).fill("ok"));
    await owner.setattr("/data/site.zip", { mode: 0o644 });
  });

  await step(
    "a glob below /x finds the files of the mirrored folder, for a user who may list it",
    async () => {
      await owner.mkdir("/data/w", 0o755);
      await owner.mkdir("/data/w/sub", 0o755);
      for (const name of ["a", "b", "sub/c"]) {
        await owner.writeFile(`/data/w/${name}.zip`, zip({ s: `${name}\n` }), 0o644);
      }
      await owner.writeFile("/data/w/plain.txt", "p\n", 0o644);
      await owner.writeFile("/data/w/each.fn", "each: /x/zip/data/w/*.zip/s\npipe: sort\n", 0o644);
      deepStrictEqual(await names(owner, "/data/w/each"), ["a.zip", "b.zip"]);
      strictEqual(await read("/data/w/each/b.zip/s"), "b\n");
      for (
        const [from, expected] of [
          ["/x/zip/data/w/**/*.zip/s", "a\nb\nsub/c\n"],
          ["/x/sort/data/w/*.txt", "p\n"],
          ["/x/sort/x/zip/data/w/*.zip/*", "a\nb\n"],
          ["/x/zip/data/w/*.zip/s", "a\nb\n"],
        ]
      ) {
        await owner.writeFile("/data/globbed.fn", `from: ${from}\npipe: sort\n`, 0o644);
        strictEqual(await read("/data/globbed"), expected, from);
      }
      const ann = await node.as("ann");
      strictEqual(await outcome(text(ann, "/data/globbed")), "ok");
      await owner.setattr("/data/w", { mode: 0o711 });
      strictEqual(await outcome(text(ann, "/data/globbed")), "EACCES");
    },
  );

  await step("a rule for a member holds for it, also as an input", async () => {
    const ann = await node.as("ann");
    await node.rule({ deny: "read", who: "ann", path: ["/data/site/secret", "/data/site.zip/secret"] });
    await owner.writeFile("/data/leak.fn", "from: /x/zip/data/site.zip/secret/key\npipe: sort\n", 0o644);
    strictEqual(await outcome(text(ann, "/data/leak")), "EACCES");
    for (
      const top of ["/data/site", "/x/zip/data/site.zip", "/x/sort/data/site", "/x/sort/x/zip/data/site.zip"]
    ) {
      strictEqual(await outcome(text(ann, `${top}/secret/key`)), "EACCES", top);
      strictEqual(await text(ann, `${top}/docs/one.txt`), "1\n", top);
    }
  });

  await step("a module's own tree: companions, unknown and wrong sizes, and bad lines", async () => {
    const module = join(node.home, "translators", "echo");
    Deno.mkdirSync(module);
    Deno.writeTextFileSync(join(module, "manifest.yaml"), "name: echo\ntree: true\ncompanions: [-more]\n");
    Deno.writeFileSync(join(module, "module.wasm"), wasmOf(theLibrary().symbols, ECHO));
    const main = '{"path": "a"}\n';
    const more = '{"path": "b", "size": 1}\n{"path": "c", "size": 9, "at": 999}\n';
    await owner.writeFile("/data/list", main);
    deepStrictEqual(await names(owner, "/x/echo/data/list"), ["a"]);
    await owner.writeFile("/data/list-more", more);
    deepStrictEqual(await names(owner, "/x/echo/data/list"), ["a", "b", "c"]);
    strictEqual(await read("/x/echo/data/list/a"), main + more);
    strictEqual((await owner.stat("/x/echo/data/list/a")).size, (main + more).length);
    await rejects(read("/x/echo/data/list/b"), { code: "EIO" });
    match(await lastError(), /listed 1 bytes, and wrote more/);
    await rejects(read("/x/echo/data/list/c"), { code: "EIO" });
    await owner.writeFile("/data/list-more", '{"path": "b", "size": -1}');
    await rejects(names(owner, "/x/echo/data/list"), { code: "EIO" });
    match(await lastError(), /Line 2 of the listing is invalid: size must be/);
  });
});

/** Copies its input, whatever it is asked for. */
const ECHO = `(module
  (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1)
  (func (export "_start")
    (i32.store (i32.const 0) (i32.const 16))
    (loop $more
      (i32.store (i32.const 4) (i32.const 1000))
      (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 4)))
      (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
      (br_if $more (i32.load (i32.const 4))))))`;

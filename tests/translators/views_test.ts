/** Views that write back, in one node: saving, refusals, and the rights that a save needs. */
import { deepStrictEqual, match, notStrictEqual, rejects, strictEqual } from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { O, Qt, Tree } from "../../9p/mod.ts";
import { outcome, ruledNode, tempFolder } from "../policies/ruled_node.ts";
import { names, whyNot } from "./computing_node.ts";
import { text } from "../support/read_tree.ts";
import { nextMillisecond } from "../support/clock_ticks.ts";

const reason = whyNot();
if (reason) console.log(`SKIP views: ${reason}`);

const utf8 = (text: string) => new TextEncoder().encode(text);

Deno.test({ name: "views that write back", ignore: reason !== undefined }, async ({ step }) => {
  using folder = tempFolder();
  await using node = await ruledNode(`
mounts:
  - { at: /data, mem: {} }
  - { at: /host, host: ${folder.path} }
  - { at: /first, mem: {} }
  - { at: /second, mem: {} }
  - { at: /union, bind: /first }
  - { at: /union, bind: /second, order: after, create: true }
export:
  - { path: /data, to: [beta], write: true, compute: true }
  - { path: /first, to: [beta], compute: true }
  - { path: /second, to: [beta], write: true }`);
  const { owner } = node;
  const read = (path: string) => text(owner, path);
  const lastReason = async (): Promise<string> =>
    JSON.parse((await read("/log/errors")).trimEnd().split("\n").at(-1)!).reason;
  const keptText = async () => await read(/\/x\/@refused\/\S+/.exec(await lastReason())![0]);
  const PORT = "/x/json/data/c.json/port";

  await step("the source changes at close, and keeps its mode, owner and attributes", async () => {
    await owner.writeFile("/data/c.json", '{ "port": 80 }', 0o640);
    await owner.setattr("/data/c.json", { uid: "uid:7001" });
    await using source = await owner.walk("/data/c.json");
    await source.setxattr("user.tag", utf8("t"));
    strictEqual((await owner.stat(PORT)).mode & 0o777, 0o640);
    const view = await owner.open(PORT, O.WRONLY | O.TRUNC);
    await view.write(0, utf8("81\n"));
    strictEqual(await read(PORT), "80\n");
    await view.close();
    strictEqual(await read("/data/c.json"), '{ "port": 81 }');
    const { mode, uid } = await owner.stat("/data/c.json");
    deepStrictEqual([mode & 0o777, uid], [0o640, "uid:7001"]);
    await using saved = await owner.walk("/data/c.json");
    deepStrictEqual(await saved.getxattr("user.tag"), utf8("t"));
    deepStrictEqual(await names(owner, "/data"), ["c.json"]);
  });

  await step("each fsync saves, and a fid from before a save reads the new source", async () => {
    await using held = await owner.walk(PORT);
    await using view = await owner.open(PORT, O.RDWR);
    for (const digit of ["2", "3"]) {
      await view.write(1, utf8(digit));
      await view.fsync();
      strictEqual(await read("/data/c.json"), `{ "port": 8${digit} }`);
    }
    deepStrictEqual(await (await held.open(O.RDONLY)).readBytes(0, 10), utf8("83\n"));
  });

  await step("an unchanged view leaves the source the same file", async () => {
    const { qid } = await owner.stat("/data/c.json");
    await owner.writeFile(PORT, "83\n");
    deepStrictEqual((await owner.stat("/data/c.json")).qid, qid);
  });

  await step("a refused save keeps the source and the text, and gives the reason", async () => {
    await rejects(owner.writeFile(PORT, "eighty\n"));
    match(await lastReason(), /Not saved.*no number/);
    strictEqual(await keptText(), "eighty\n");
    strictEqual(await read(PORT), "83\n");
  });

  await step("a change of the source wins, also against the backup that vim restores then", async () => {
    const view = await owner.open(PORT, O.WRONLY | O.TRUNC);
    await view.write(0, utf8("1\n"));
    await owner.writeFile("/data/c.json", '{ "port": 2 }');
    await rejects(view.close(), { code: "ESTALE", message: /^Stale file handle/ });
    strictEqual(await keptText(), "1\n");
    await rejects(owner.writeFile(PORT, "83\n"), { code: "ESTALE" });
    strictEqual(await read("/data/c.json"), '{ "port": 2 }');
  });

  await step("of two saves at once, one wins", async () => {
    const views = await Promise.all([1, 2].map(() => owner.open(PORT, O.WRONLY | O.TRUNC)));
    await Promise.all(views.map((view, i) => view.write(0, utf8(`${i + 5}\n`))));
    const ends = await Promise.all(views.map((view) => outcome(view.close())));
    deepStrictEqual(ends.toSorted(), ["ESTALE", "ok"]);
    strictEqual(await read(PORT), `${ends.indexOf("ok") + 5}\n`);
  });

  await step("a long view is appended to, and truncated by its path", async () => {
    const long = randomBytes(1_500_000);
    await owner.writeFile("/host/log.gz", gzipSync(long));
    const view = await owner.open("/x/gunzip/host/log.gz", O.WRONLY | O.APPEND);
    await view.write(0, utf8("end"));
    await view.close();
    strictEqual(
      gunzipSync(await owner.readFile("/host/log.gz")).compare(new Uint8Array([...long, ...utf8("end")])),
      0,
    );
    await owner.setattr("/x/gunzip/host/log.gz", { size: 3 });
    deepStrictEqual(gunzipSync(await owner.readFile("/host/log.gz")), long.subarray(0, 3));
    deepStrictEqual(await names(owner, "/host"), ["log.gz"]);
  });

  await step("appends at the same time all arrive, each once", async () => {
    await owner.writeFile("/second/log.gz", gzipSync("old\n"));
    const LOG = "/x/gunzip/second/log.gz";
    const [a, b] = await Promise.all([1, 2].map(() => owner.open(LOG, O.WRONLY | O.APPEND)));
    for (const [view, line] of [[a, "a1"], [b, "b1"], [a, "a2"], [b, "b2"], [b, "b3"]] as const) {
      await view.write(0, utf8(`${line}\n`));
      await view.fsync();
    }
    await b.close();
    // Its draft lacks the lines of b.
    await a.setattr({ size: 4 });
    await rejects(a.close(), { code: "ESTALE" });
    strictEqual(await read(LOG), "old\na1\nb1\na2\nb2\nb3\n");
  });

  await step("another connection cannot truncate a draft", async () => {
    await owner.writeFile("/second/cut.gz", gzipSync("abc"));
    const view = await owner.open("/x/gunzip/second/cut.gz", O.RDWR);
    await (await node.as("0")).setattr("/x/gunzip/second/cut.gz", { size: 1 });
    deepStrictEqual(await view.readBytes(0, 10), utf8("abc"));
    await view.close();
    strictEqual(await read("/x/gunzip/second/cut.gz"), "a");
  });

  await step("in a union, the source is replaced in its own member", async () => {
    await owner.writeFile("/first/u.json", "[1]");
    await owner.writeFile("/x/json/union/u.json/0", "2\n");
    strictEqual(await read("/first/u.json"), "[2]");
    strictEqual(await outcome(owner.stat("/second/u.json")), "ENOENT");
  });

  await step("the source inherits no access list from its directory", async () => {
    await owner.mkdir("/host/team");
    await owner.writeFile("/host/team/c.json", "[1]", 0o640);
    // As acl(5) is stored: a version, then tag, rights and id for owner, user 7003, group, mask and others.
    const list = Uint8Array.fromHex(
      "02000000" + "01000600ffffffff" + "020006005b1b0000" + "04000400ffffffff" + "10000600ffffffff" +
        "20000000ffffffff",
    );
    await using dir = await owner.walk("/host/team");
    if (await outcome(dir.setxattr("system.posix_acl_default", list)) === "EOPNOTSUPP") return;
    await owner.writeFile("/x/json/host/team/c.json/0", "2\n");
    await using saved = await owner.walk("/host/team/c.json");
    await rejects(saved.getxattr("system.posix_acl_access"), { code: "ENODATA" });
    strictEqual((await saved.getattr()).mode & 0o777, 0o640);
  });

  await step("setuid and setgid end as by a write", async () => {
    await owner.writeFile("/second/s.json", "[0]");
    for (
      const [user, before, after] of [
        ["0", 0o6777, 0o6777],
        ["eve", 0o6777, 0o777],
        ["ann", 0o2666, 0o2666],
      ] as const
    ) {
      await owner.setattr("/second/s.json", { mode: before });
      await (await node.as(user)).writeFile("/x/json/second/s.json/0", `"${user}"\n`);
      strictEqual((await owner.stat("/second/s.json")).mode & 0o7777, after, user);
    }
  });

  await step("an append-only source is not replaced", async () => {
    await using classic = await Tree.dial(node.address, { uname: "0", dialects: ["9P2000"] });
    await classic.writeFile("/second/kept.json", "[1]");
    await classic.setattr("/second/kept.json", { mode: 0o644, flags: Qt.APPEND });
    await rejects(owner.writeFile("/x/json/second/kept.json/0", "2\n"), { code: "EPERM" });
    strictEqual(await read("/second/kept.json"), "[1]");
  });

  await step("a pipeline is run backwards", async () => {
    await owner.writeFile("/host/c.yaml.gz", gzipSync("a:\n  b: 1 # one\n"));
    await owner.writeFile("/x/gunzip,yaml2json,json/host/c.yaml.gz/a/b", "2\n");
    strictEqual(await read("/x/gunzip/host/c.yaml.gz"), "a:\n  b: 2 # one\n");
  });

  await step("other outputs are read-only, and hard links are not parted", async () => {
    await owner.writeFile("/data/c.fn", "from: c.json\npipe: json\n");
    for (
      const path of [
        "/x/sort/data/c.json",
        "/data/c/port",
        "/x/json,sort/data/c.json/port",
        "/x/yaml2json/x/gunzip/host/c.yaml.gz",
      ]
    ) {
      strictEqual((await owner.stat(path)).mode & 0o222, 0, path);
      await rejects(owner.writeFile(path, "1\n"), { code: "EROFS" }, path);
    }
    await Deno.link(`${folder.path}/log.gz`, `${folder.path}/same.gz`);
    await rejects(owner.writeFile("/x/gunzip/host/log.gz", ""), { code: "EMLINK" });
  });

  await step(
    "a temporary file is its writer's alone, and its rename needs the right to write the source",
    async () => {
      const ann = await node.as("ann");
      await owner.mkdir("/data/open");
      await owner.setattr("/data/open", { mode: 0o777 });
      await owner.writeFile("/data/open/c.yaml", "a: 1\n", 0o644);
      const view = "/x/yaml2json/data/open/c.yaml";
      await ann.writeFile(`${view}.tmp`, '{"a": 2}');
      await rejects(owner.stat(`${view}.tmp`), { code: "ENOENT" });
      await rejects(ann.rename(`${view}.tmp`, view), { code: "EACCES" });
      await owner.setattr("/data/open/c.yaml", { mode: 0o666 });
      await ann.rename(`${view}.tmp`, view);
      strictEqual(await read("/data/open/c.yaml"), "a: 2\n");
      await rejects(ann.stat(`${view}.tmp`), { code: "ENOENT" });
      for (const path of ["/x/sort/data/c.tmp", "/x/json/data/c.json/template"]) {
        await rejects(owner.writeFile(path, "1"), { code: "EROFS" });
      }
    },
  );

  await step(
    "a rename does not overwrite a change that came after its temporary file was begun",
    async () => {
      const view = "/x/yaml2json/data/open/c.yaml";
      await owner.writeFile(`${view}.tmp`, '{"a": 3}');
      await nextMillisecond();
      await owner.writeFile("/data/open/c.yaml", "a: 2\nb: 1\n");
      await rejects(owner.rename(`${view}.tmp`, view), { code: "ESTALE" });
      strictEqual(await read("/data/open/c.yaml"), "a: 2\nb: 1\n");
      await owner.writeFile(`${view}.tmp`, '{"a": 3, "b": 1}');
      await owner.rename(`${view}.tmp`, view);
      strictEqual(await read("/data/open/c.yaml"), "a: 3\nb: 1\n");
    },
  );

  await step("a save needs the rights to write the source and to compute with it", async () => {
    const [ann, eve, beta] = await Promise.all(["ann", "eve", "node:beta"].map((user) => node.as(user)));
    await owner.setattr("/data", { mode: 0o755 });
    await owner.setattr("/data/c.json", { mode: 0o644 });
    strictEqual(await text(eve, PORT), await read(PORT));
    await rejects(eve.writeFile(PORT, "7\n"), { code: "EACCES" });
    await ann.writeFile(PORT, "8\n");
    await beta.writeFile(PORT, "9\n");
    for (const action of ["write", "compute"]) {
      await node.rule({ deny: [action], who: ["ann"], path: "/data/c.json" });
      await rejects(ann.writeFile(PORT, "10\n"), { code: "EACCES" }, action);
    }
    await node.rule();
    const view = await ann.open(PORT, O.WRONLY | O.TRUNC);
    await view.write(0, utf8("11\n"));
    await owner.setattr("/data/c.json", { mode: 0o444 });
    await rejects(view.close(), { code: "EACCES" });
    strictEqual(await read(PORT), "9\n");
    const [kept] = await names(ann, "/x/@refused");
    strictEqual(await text(ann, `/x/@refused/${kept}`), "11\n");
    notStrictEqual(await outcome(eve.readFile(`/x/@refused/${kept}`)), "ok");
    deepStrictEqual(await names(eve, "/x/@refused"), []);
    await owner.writeFile("/data/spy.fn", `from: /x/@refused/${kept}\npipe: sort\n`, 0o644);
    for (const path of [`/x/@refused/${kept}`, `/x/sort/x/@refused/${kept}`, "/data/spy"]) {
      for (const other of [eve, beta]) notStrictEqual(await outcome(other.readFile(path)), "ok", path);
    }
    strictEqual(await read(`/x/@refused/${kept}`), "11\n");
    await rejects(eve.remove(`/x/@refused/${kept}`));
    await ann.remove(`/x/@refused/${kept}`);
    deepStrictEqual(await names(ann, "/x/@refused"), []);
  });

  await step("another node needs both write and compute, and gets its own refused text", async () => {
    const beta = await node.as("node:beta");
    strictEqual(await text(beta, "/x/json/first/u.json/0"), "2\n");
    await rejects(beta.writeFile("/x/json/first/u.json/0", "3\n"), { code: "EACCES" });
    await rejects(beta.writeFile("/x/json/second/s.json/0", "3\n"), { code: "ENOENT" });
    await rejects(beta.writeFile(PORT, "twelve\n"));
    const [kept] = await names(beta, "/x/@refused");
    strictEqual(await text(beta, `/x/@refused/${kept}`), "twelve\n");
  });
});

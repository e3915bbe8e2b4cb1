import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { O, S } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { folders } from "../../services/folders/service.ts";
import type { IncomingChange } from "../../services/folders/sync/mod.ts";
import { exists } from "../../os/mod.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { mustRun, which } from "../interop/command.ts";
import { until } from "../support/slowness.ts";
import { filesIn, FolderNode, numbered, plain } from "./synced_folder.ts";
import { BaseIndex } from "../../services/folders/sync/bases/base_index.ts";

const MIB = 1 << 20;
const utf8 = new TextEncoder();

Deno.test("plain folders", async (t) => {
  await using lab = await FolderNode.start();
  const { client } = lab.node;
  const idOf = async (path: string) => (await client.stat(path)).qid.path;

  await t.step("each side gets the other's files, and changes are noticed without a scan", async () => {
    const f = lab.folder({ "a/local": "1", same: "same", differs: "mine" });
    await client.mkdir(f.path);
    for (const [name, text] of Object.entries({ remote: "2", same: "same", differs: "theirs" })) {
      await f.put(name, text);
    }
    await f.add();
    const files = {
      "a/local": "1",
      remote: "2",
      same: "same",
      differs: "theirs",
      "differs.conflict": "mine",
    };
    await f.has(files);
    f.write("a/b/c/new", "3");
    await until(
      "the tree has the file",
      async () => (await f.inTree().catch(() => undefined))?.["a/b/c/new"] === "3",
    );
    await f.put("a/local", "changed");
    await until("the folder has the change", () => Deno.readTextFileSync(f.at("a/local")) === "changed");
    assert.deepEqual(await f.history("a/local"), ["changed", "1"]);
    Deno.removeSync(f.at("remote"));
    await client.remove(`${f.path}/same`);
    await f.has({ "a/local": "changed", "a/b/c/new": "3", differs: "theirs", "differs.conflict": "mine" });
    assert.deepEqual(await f.history("same"), ["same"]);
  });

  await t.step("renames stay renames, also of directories and while nothing watches", async () => {
    const f = await lab.folder({ "d/x": "x", y: "y" }).add();
    const before = [await idOf(`${f.path}/d`), await idOf(`${f.path}/y`), Deno.statSync(f.at("y")).ino];
    Deno.renameSync(f.at("d"), f.at("e"));
    await f.has({ "e/x": "x", y: "y" });
    await f.whilePaused(() => Deno.renameSync(f.at("y"), f.at("e/y")));
    await client.rename(`${f.path}/e`, `${f.path}/g`);
    await f.has({ "g/x": "x", "g/y": "y" });
    assert.deepEqual(
      [await idOf(`${f.path}/g`), await idOf(`${f.path}/g/y`), Deno.statSync(f.at("g/y")).ino],
      before,
    );
    // The watch has followed.
    f.write("g/z", "z");
    await f.has({ "g/x": "x", "g/y": "y", "g/z": "z" });
  });

  await t.step("edits on both sides merge or conflict, and an edit wins over a deletion", async () => {
    const text = "1\n2\n3\n4\n5\n";
    const f = await lab.folder({ "m.md": text, "c.md": text, kept: "a", back: "a", "d/old": "a", kind: "a" })
      .add();
    await f.whilePaused(async () => {
      for (const name of ["m.md", "c.md"]) f.write(name, text.replace("1", "one"));
      await f.put("m.md", text.replace("5", "five"));
      await f.put("c.md", text.replace("1", "eins"));
      f.write("kept", "b");
      await client.remove(`${f.path}/kept`);
      Deno.removeSync(f.at("back"));
      await f.put("back", "b");
      Deno.removeSync(f.at("d"), { recursive: true });
      await f.put("d/new", "b");
      Deno.removeSync(f.at("kind"));
      f.write("kind/below", "b");
    });
    await f.has({
      "m.md": "one\n2\n3\n4\nfive\n",
      "c.md": text.replace("1", "eins"),
      "c.md.conflict": text.replace("1", "one"),
      kept: "b",
      back: "b",
      "d/new": "b",
      "kind/below": "b",
    });
    assert.ok((await f.history("m.md")).includes(text.replace("1", "one")));
  });

  await t.step(
    "modes, times, symlinks and hard links are kept, but no setuid bit and no device",
    async () => {
      const f = lab.folder({ run: "#!", "dir/file": "x" });
      Deno.chmodSync(f.at("run"), 0o750);
      Deno.utimeSync(f.at("run"), 1e9, 1e9);
      Deno.symlinkSync("../elsewhere", f.at("link"));
      Deno.linkSync(f.at("run"), f.at("dir/again"));
      Deno.chmodSync(f.at("dir"), 0o710);
      Deno.utimeSync(f.at("dir"), 2e9, 2e9);
      await f.add();
      const g = await lab.folder({}, f.path).add();
      const look = (path: string) =>
        (({ mode, mtime }) => [mode! & 0o7777, mtime!.getTime()])(Deno.lstatSync(path));
      assert.deepEqual([look(g.at("run")), look(g.at("dir"))], [[0o750, 1e12], [0o710, 2e12]]);
      assert.equal(Deno.readLinkSync(g.at("link")), "../elsewhere");
      const areLinked = () => Deno.statSync(g.at("run")).ino === Deno.statSync(g.at("dir/again")).ino;
      assert.ok(areLinked());
      f.write("run", "#! again");
      await f.order("wait");
      await g.has({ run: "#! again", "dir/again": "#! again", "dir/file": "x" });
      assert.ok(areLinked());

      await client.setattr(`${f.path}/dir/file`, { mode: 0o6755 });
      await f.put("suid", "x");
      await client.setattr(`${f.path}/suid`, { mode: 0o4711 });
      await client.make(`${f.path}/null`, { mode: S.IFCHR | 0o666, rdev: 0x103 });
      const { problems } = await g.order("wait");
      assert.deepEqual(
        [look(g.at("dir/file"))[0], look(g.at("suid"))[0], exists(g.at("null"))],
        [0o755, 0o711, false],
      );
      assert.deepEqual(problems.first.map(({ path }) => path), ["null"]);
      await client.remove(`${f.path}/null`);
      assert.equal((await g.order("wait")).problems.count, 0);
    },
  );

  await t.step({
    name: "user attributes are kept",
    ignore: which("setfattr") === undefined,
    async fn() {
      const f = await lab.folder({ file: "x" }).add();
      const g = await lab.folder({}, f.path).add();
      const read =
        async () => (await f.order("wait"),
          await g.order("wait"),
          await mustRun("getfattr", ["-d", g.at("file")]));
      await mustRun("setfattr", ["-n", "user.tag", "-v", "red", f.at("file")]);
      assert.match(JSON.stringify(await read()), /user.tag=.*red/);
      f.write("file", "y");
      assert.match(JSON.stringify(await read()), /user.tag=.*red/);
      await mustRun("setfattr", ["-x", "user.tag", f.at("file")]);
      assert.doesNotMatch(JSON.stringify(await read()), /user.tag/);
    },
  });

  await t.step("nothing is written through a symlink", async () => {
    const outside = lab.folder({ victim: "safe" });
    const f = await lab.folder().add();
    await client.symlink(outside.folder, `${f.path}/d`);
    await client.symlink(outside.at("victim"), `${f.path}/s`);
    await f.order("wait");
    await f.whilePaused(async () => {
      for (const name of ["d", "s"]) await client.remove(`${f.path}/${name}`);
      await client.mkdir(`${f.path}/d`);
      for (const name of ["d/victim", "s"]) await f.put(name, "new");
    });
    await f.has({ "d/victim": "new", s: "new" });
    assert.deepEqual(outside.onDisk(), { victim: "safe" });
  });

  await t.step(
    "a file that is open for writing is not replaced, and a half-written one does not arrive",
    async () => {
      const f = await lab.folder({ db: "old", other: "old" }).add();
      const open = Deno.openSync(f.at("db"), { write: true });
      await f.put("db", "incoming");
      await until("it is reported", async () => /open for writing/.test((await f.status()).reason ?? ""));
      open.writeSync(utf8.encode("late"));
      open.close();
      const writing = await client.open(`${f.path}/other`, O.WRONLY | O.TRUNC);
      await writing.write(0, utf8.encode("half"));
      await f.order("scan");
      assert.equal(f.onDisk().other, "old");
      await writing.write(4, utf8.encode(" and half"));
      await writing[Symbol.asyncDispose]();
      await f.has({ db: "incoming", "db.conflict": "late", other: "half and half" });
    },
  );

  await t.step(
    "a large deletion waits, in either direction, and one confirmation counts for all",
    async () => {
      const files = numbered(12, "d/");
      const f = await lab.folder({ ...files, stays: "x" }).add();
      const g = await lab.folder({}, f.path).add();
      Deno.removeSync(f.at("d"), { recursive: true });
      const { state, deletions } = await f.order("wait");
      assert.deepEqual([state, deletions], ["held", { folder: 0, tree: 12 }]);
      assert.match(await lab.node.read("/status"), /folderTrouble/);
      assert.equal((await f.whilePaused(() => {})).state, "held");
      await f.order("revert");
      await f.has({ ...files, stays: "x" });

      // As just after a start, no pass has seen this deletion yet.
      Deno.removeSync(f.at("d"), { recursive: true });
      await f.order("revert");
      assert.deepEqual(f.onDisk(), { ...files, stays: "x" });

      for (const name of Object.keys(files)) await client.remove(`${f.path}/${name}`);
      assert.deepEqual((await g.order("wait")).deletions, { folder: 12, tree: 0 });
      assert.deepEqual(g.onDisk(), { ...files, stays: "x" });
      await g.order("revert");
      await f.has({ ...files, stays: "x" });

      Deno.removeSync(f.at("d"), { recursive: true });
      await f.order("wait");
      await f.order("confirm");
      await g.has({ stays: "x" });
      assert.doesNotMatch(await lab.node.read("/status"), /folderTrouble/);
    },
  );

  await t.step("a missing or other directory on either side deletes nothing", async () => {
    const f = await lab.folder({ a: "1" }).add();
    Deno.renameSync(f.folder, `${f.folder}.away`);
    assert.equal((await f.order("wait")).state, "missing");
    Deno.mkdirSync(f.folder);
    f.write("stray", "2");
    assert.match((await f.order("wait")).reason!, /is not the folder that was synced/);
    assert.deepEqual(await f.inTree(), { a: "1" });
    await f.order("confirm");
    await f.has({ a: "1", stray: "2" });
    await client.rename(f.path, `${f.path}.away`);
    assert.equal((await f.order("wait")).state, "missing");
    await client.mkdir(f.path);
    await f.has({ a: "1", stray: "2" });
  });

  await t.step("a mount in the tree is not copied, and neither it nor its end deletes anything", async () => {
    const f = await lab.folder({ "sub/a": "1" }).add();
    await lab.node.apply(
      `${await lab.node.read("/configuration/running.yaml")}mounts: [{at: ${f.path}/sub, host: b}]`,
    );
    assert.match((await f.order("wait")).reason!, /^sub: .*mount/);
    assert.deepEqual(f.onDisk(), { "sub/a": "1" });
    await lab.node.apply(await lab.node.read("/configuration/running.yaml"));
    await f.has({ "sub/a": "1" });
  });

  await t.step("a damaged index costs no file", async () => {
    const f = await lab.folder({ a: "1", b: "2" }).add();
    const indexes = `${lab.node.home}/folders`;
    const before = new Set([...Deno.readDirSync(indexes)].map(({ name }) => name));
    await f.whilePaused(() => {
      const closed = [...before].find((name) => name.endsWith("-wal") && !exists(`${indexes}/${name}`))!;
      Deno.writeFileSync(`${indexes}/${closed.replace("-wal", "")}`, randomBytes(8192));
      Deno.removeSync(f.at("b"));
    });
    await f.has({ a: "1", b: "2" });
  });

  await t.step("ignored names stay where they are, and are not deleted when the rule changes", async () => {
    const f = await lab.folder({ ".lux9ignore": "*.o\nbuild/\n", "a.o": "o", "build/x": "x", "a.c": "c" })
      .add();
    await f.put("b.o", "tree");
    await f.order("wait");
    assert.deepEqual(Object.keys(await f.inTree()).sort(), [".lux9ignore", "a.c", "b.o"]);
    assert.ok(!exists(f.at("b.o")));
    f.write(".lux9ignore", "*.c\n");
    await f.order("wait");
    Deno.removeSync(f.at("a.c"));
    await f.order("wait");
    f.write(".lux9ignore", "");
    await f.has({ ".lux9ignore": "", "a.o": "o", "b.o": "tree", "build/x": "x", "a.c": "c" });
  });

  await t.step("every synced content is in history, however soon it is replaced", async () => {
    const f = await lab.folder().add();
    const texts = Array.from({ length: 10 }, (_, i) => `save ${i}`);
    for (const text of texts) {
      f.write("draft", text);
      // An old time spares the wait for the clock's next tick.
      Deno.utimeSync(f.at("draft"), 1e9, 1e9 + texts.indexOf(text));
      await f.order("wait");
    }
    assert.deepEqual((await f.history("draft")).sort(), texts);
  });

  await t.step("rules count as Windows saves them", async () => {
    const f = lab.folder({ secret: "s", "a.c": "c" });
    Deno.writeFileSync(f.at(".lux9ignore"), Buffer.from("\ufeffsecret\r\n", "utf16le"));
    await f.add();
    assert.deepEqual(Object.keys(await f.inTree()).sort(), [".lux9ignore", "a.c"]);
  });

  await t.step("a conflict does not take a file from a program that is writing it", async () => {
    const f = await lab.folder({ db: "old" }).add();
    const { ino } = Deno.statSync(f.at("db"));
    {
      using open = Deno.openSync(f.at("db"), { write: true });
      await f.whilePaused(async () => {
        open.writeSync(utf8.encode("mine"));
        open.utimeSync(1e9, 1e9);
        await f.put("db", "incoming");
      });
      assert.equal(Deno.statSync(f.at("db")).ino, ino);
      assert.match((await f.status()).reason!, /open for writing/);
    }
    await f.has({ db: "incoming", "db.conflict": "mine" });
  });

  await t.step(
    "ignored files stay here when their rules lose a conflict, or their directory goes",
    async () => {
      const f = await lab.folder({ ".lux9ignore": "*.o" }).add();
      const g = await lab.folder({ ".lux9ignore": "secret", secret: "s", "a.o": "o" }, f.path).add();
      const rules = { ".lux9ignore": "*.o", ".lux9ignore.conflict": "secret" };
      assert.deepEqual(plain(await g.inTree()), rules);

      for (const name of ["p/.lux9ignore", "q/.lux9ignore"]) g.write(name, ".env");
      for (const name of ["p/code", "p/sub/.env"]) g.write(name, "x");
      await g.order("wait");
      await f.order("wait");
      await g.whilePaused(async () => {
        for (const name of ["p", "q"]) Deno.removeSync(f.at(name), { recursive: true });
        await f.order("wait");
      });
      assert.deepEqual(plain(await g.inTree()), { ...rules, "p/.lux9ignore": ".env" });
      assert.deepEqual([exists(g.at("p/sub/.env")), exists(g.at("q"))], [true, false]);

      Deno.removeSync(g.at(Object.keys(g.onDisk()).find((name) => name.includes(".conflict"))!));
      await g.order("wait");
      assert.equal((await g.inTree()).secret, "s");
    },
  );

  await t.step("no rule hides a conflict of a file that is synced", async () => {
    for (const rules of ["*\n!*.md\n", "*.conflict-*\n"]) {
      const f = await lab.folder({ ".lux9ignore": rules, "a.md": "base" }).add();
      const g = await lab.folder({}, f.path).add();
      await f.whilePaused(() => (f.write("a.md", "mine"), f.put("a.md", "theirs")));
      await g.has({ ".lux9ignore": rules, "a.md": "theirs", "a.md.conflict": "mine" });
    }
  });

  await t.step("files that another node stops ignoring wait for a confirmation", async () => {
    const { client } = lab.node;
    const changes: ((path: string) => Promise<unknown>)[] = [
      (path) => client.remove(`${path}/.lux9ignore`),
      (path) => client.rename(`${path}/.lux9ignore`, `${path}/rules`),
      (path) => client.writeFile(`${path}/site/.lux9ignore`, "!secret"),
      (path) => client.rename(`${path}/site`, `${path}/web`),
    ];
    for (const change of changes) {
      const f = await lab.folder({ ".lux9ignore": "/site/secret", "site/page": "public" }).add();
      const isSent = async () => Object.values(await f.inTree()).includes("private");
      await f.whilePaused(async () => {
        f.write("site/secret", "private");
        await change(f.path);
      });
      const { reason } = await f.whilePaused(() => undefined);
      assert.equal(await isSent(), false, String(change));
      assert.match(reason!, /secret.*lux9 folder confirm/);
      assert.equal((await f.order("confirm")).problems.count, 0);
      assert.ok(await isSent());
    }
  });

  await t.step(
    "files that a rename in the folder takes from their rule wait for a confirmation",
    async () => {
      const shown = {
        ".lux9ignore": "a/conf/*key\n*.log",
        "a/conf/.lux9ignore": "!/pubkey",
        "a/conf/page": "1",
      };
      const f = await lab.folder({ ...shown, "a/conf/key": "private", "a/conf/x.log": "private" }).add();
      await f.whilePaused(() => {
        f.write("a/conf/pubkey", "public");
        Deno.renameSync(f.at("a/conf"), f.at("config"));
        Deno.removeSync(f.at("a"));
      });
      const { reason } = await f.whilePaused(() => undefined);
      const sent = Object.keys(await f.inTree()).sort();
      assert.deepEqual(sent, [".lux9ignore", "config/.lux9ignore", "config/page", "config/pubkey"]);
      assert.match(reason!, /not sent: config.key\. .*lux9 folder confirm/);
      await f.order("confirm");
      assert.equal((await f.inTree())["config/key"], "private");

      const watched = await lab.folder({ ".lux9ignore": "conf/key", "conf/key": "private" }).add();
      Deno.renameSync(watched.at("conf"), watched.at("config"));
      await until("the file waits", async () => /config.key/.test((await watched.status()).reason ?? ""));
      assert.deepEqual(Object.keys(await watched.inTree()), [".lux9ignore"]);
    },
  );

  await t.step("files that Syncthing's rules exclude wait until they are ignored or confirmed", async () => {
    for (const name of [".stignore", ".lux9ignore"]) {
      const sent = { [name]: "(?i)private\n#include more", more: "*.{pem,key}", "d/letter": "1" };
      const f = await lab.folder({ ...sent, "Private/a": "2", "d/site.key": "3" }).add();
      assert.deepEqual(await f.inTree(), sent);
      f.write("d/.lux9ignore", "*.key");
      assert.equal((await f.order("wait")).unconfirmed, 1);
      await f.order("confirm");
      assert.deepEqual(await f.inTree(), { ...sent, "d/.lux9ignore": "*.key", "Private/a": "2" });
    }
  });

  await t.step(
    "hard links stay one file when all their names are renamed, one over another file",
    async () => {
      const f = lab.folder({ a: "linked", replaced: "other", "d/keep": "" });
      Deno.linkSync(f.at("a"), f.at("d/b"));
      await f.add();
      await f.whilePaused(() => {
        Deno.renameSync(f.at("a"), f.at("replaced"));
        Deno.renameSync(f.at("d/b"), f.at("d/c"));
      });
      await f.has({ replaced: "linked", "d/c": "linked", "d/keep": "" });
      const g = await lab.folder({}, f.path).add();
      assert.equal(Deno.statSync(g.at("replaced")).ino, Deno.statSync(g.at("d/c")).ino);
    },
  );

  await t.step("a new hard link arrives as one, although another name of its file is replaced", async () => {
    const f = lab.folder({ a: "linked", "d/keep": "" });
    Deno.linkSync(f.at("a"), f.at("b"));
    await f.add();
    const g = await lab.folder({}, f.path).add();
    await g.whilePaused(() =>
      f.whilePaused(() => {
        Deno.removeSync(f.at("b"));
        f.write("b", "other");
        Deno.linkSync(f.at("a"), f.at("d/c"));
        Deno.renameSync(f.at("a"), f.at("d/a"));
      })
    );
    await g.has({ b: "other", "d/a": "linked", "d/c": "linked", "d/keep": "" });
    assert.equal(Deno.statSync(g.at("d/a")).ino, Deno.statSync(g.at("d/c")).ino);
  });

  await t.step("rules hold until their deletion is made", async () => {
    const files = { ...numbered(10), ".lux9ignore": "secret" };
    const f = await lab.folder({ ...files, secret: "s" }).add();
    await f.whilePaused(() => Object.keys(files).forEach((name) => Deno.removeSync(f.at(name))));
    assert.deepEqual(await f.inTree(), files);
    await f.order("confirm");
    await f.has({ secret: "s" });
  });

  await t.step("receive-only and send-only keep changes back until a revert", async () => {
    const sender = await lab.folder({ a: "1", b: "2" }).add("send-only");
    const receiver = await lab.folder({}, sender.path).add("receive-only");
    receiver.write("a", "local");
    Deno.removeSync(receiver.at("b"));
    assert.equal((await receiver.order("wait")).unsynced.count, 2);
    assert.deepEqual(await receiver.inTree(), { a: "1", b: "2" });
    await receiver.order("revert");
    assert.deepEqual(plain(receiver.onDisk()), { a: "1", "a.conflict": "local", b: "2" });
    await sender.put("a", "other");
    await client.remove(`${sender.path}/b`);
    assert.equal((await sender.order("wait")).unsynced.count, 2);
    assert.deepEqual(sender.onDisk(), { a: "1", b: "2" });
    await sender.order("revert");
    assert.deepEqual(plain(await sender.inTree()), { a: "1", "a.conflict": "other", b: "2" });
  });

  await t.step("a change to a large file is written in place, and holes stay holes", async () => {
    let bytes = new Uint8Array(randomBytes(5 * MIB + 17)).fill(0, 2 * MIB, 4 * MIB);
    const f = lab.folder();
    f.write("big", bytes);
    await f.add();
    const g = await lab.folder({}, f.path).add();
    const id = await idOf(`${f.path}/big`);
    for (const size of [bytes.length, 6 * MIB, 7 * MIB + 1, 4 * MIB + 5, 3 * MIB, MIB, 2 * MIB]) {
      const old = bytes;
      bytes = new Uint8Array(size);
      bytes.set(old.subarray(0, size));
      bytes.set(randomBytes(100), MIB / 2);
      f.write("big", bytes);
      await f.order("wait");
      await g.order("wait");
      assertBytes(Deno.readFileSync(g.at("big")), bytes);
      if (size > 4 * MIB) assert.equal(await idOf(`${f.path}/big`), id);
      if (size > 4 * MIB) assert.ok(Deno.statSync(g.at("big")).blocks! * 512 < size - MIB);
    }
  });

  await t.step("the base of each sent large file names its contents, for later partial copies", async () => {
    const f = lab.folder();
    for (const name of ["one", "two"]) f.write(name, randomBytes(2 * MIB));
    const indexes = () => Array.from(Deno.readDirSync(`${lab.node.home}/folders`), ({ name }) => name);
    const others = indexes();
    await f.add();
    // The engine keeps its index locked.
    const files = indexes().filter((name) => !others.includes(name)).sort();
    for (const name of files) Deno.copyFileSync(`${lab.node.home}/folders/${name}`, `${lab.scratch}/${name}`);
    using index = new BaseIndex(`${lab.scratch}/${files[0]}`);
    const [one, two] = ["one", "two"].map((name) => index.get(name)!.content);
    assert.ok(one && two && one !== two, `${one} ${two}`);
  });

  await t.step("a killed Worker comes back, and finds what changed meanwhile", async () => {
    const f = await lab.folder({ a: "1" }).add();
    await lab.node.write("/proc/folders/ctl", "kill");
    f.write("a", "2");
    await until(
      "the tree has the change",
      async () => (await f.inTree().catch(() => undefined))?.a === "2",
      20_000,
    );
  });

  await t.step("a single file follows a path of another name, and `admit` holds changes back", async () => {
    const { folder, path, ...f } = lab.folder({ ".rc": "mine", beside: "not synced" });
    const asked: IncomingChange[] = [];
    let approved = "";
    const running = await lab.node.tree.services.get(folders).start({
      name: "single",
      folder: `${folder}/.rc`,
      path: `${path}/rc`,
      isSingle: true,
      admit: (change) => (asked.push(change), change.stamp === approved),
    });
    await running.settled();
    assert.equal(await f.node.read(`${path}/rc`), "mine");
    await f.node.write(`${path}/rc`, "theirs");
    await running.settled();
    assert.equal((await running.status()).unsynced.count, 1);
    assert.deepEqual(filesIn(folder), { ".rc": "mine", beside: "not synced" });
    approved = asked.at(-1)!.stamp;
    await running.scan();
    assert.deepEqual(filesIn(folder), { ".rc": "theirs", beside: "not synced" });
    await assert.rejects(client.stat(`${path}/beside`));
    await running.remove();
  });

  await t.step("wrong places are refused with a reason", async () => {
    const f = await lab.folder({ file: "x" }).add();
    const free = lab.folder().folder;
    for (
      const [line, reason] of [
        [`add ${f.at("below")} /data/x`, /overlaps/],
        [`add ${f.folder} /data/x`, /is synced with/],
        [`add ${lab.node.home}/a /data/x`, /in the node's data directory/],
        [`add ${free}/no/parent /data/x`, /is not there/],
        [`add ${free} /log/x`, /not in a volume/],
        [`add ${free} ${f.path}/file`, /not a directory/],
        [`add ${free} /data/x sideways`, /direction/],
        [`pause ${free}`, /is not synced/],
        ["constructor x", /The lines are/],
      ] as const
    ) await assert.rejects(order(client, line.split(" "), "/folders.ctl"), reason);
    await f.order("rm");
    assert.deepEqual([f.onDisk(), await f.inTree()], [{ file: "x" }, { file: "x" }]);
  });
});

import assert from "node:assert/strict";
import { exists } from "../../os/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { keepVersion } from "../../services/hosting/versions.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { writeFiles } from "./write_files.ts";
import { until } from "../support/slowness.ts";

const PYTHON = "/usr/bin/python3";
/** A 9P server with an empty root, which writes `words.TEXT` into its state folder. */
const SERVER = `import struct, sys, words
open("text", "w").write(words.TEXT)
while head := sys.stdin.buffer.read(7):
    size, kind, tag = struct.unpack("<IBH", head)
    request = sys.stdin.buffer.read(size - 7)
    qid = struct.pack("<BIQ", 128, 0, 1)
    attributes = struct.pack("<Q", 0x7FF) + qid + struct.pack("<III15Q", 0o40755, *[0] * 17)
    body = {100: request, 104: qid, 110: bytes(2), 24: attributes}.get(kind, b"")
    sys.stdout.buffer.write(struct.pack("<IBH", 7 + len(body), kind + 1, tag) + body)
    sys.stdout.buffer.flush()
`;

interopTest(
  "a version of a script is the whole program",
  exists(PYTHON) ? undefined : "needs Python",
  async (t) => {
    await using node = await hostingNode();
    const { home } = node;
    const textOf = (name: string) => Deno.readTextFileSync(`${home}/servers/${name}/state/text`);
    const copied = async (name: string, version: string) =>
      (await mustRun("find", [
        `${home}/servers/${name}/versions/${version}`,
        "-type",
        "f",
        "-printf",
        "%P\n",
      ])).trim().split("\n").sort();

    await t.step("a granted folder's code is copied, and its data stays live", async () => {
      const words = (text: string) =>
        `import os; TEXT = "${text} " + open(os.path.dirname(__file__) + "/../data.txt").read()`;
      writeFiles(home, {
        "a/src/app.py": SERVER,
        "a/src/words.py": words("old"),
        "a/data.txt": "1",
        "a/env/pyvenv.cfg": "",
        "a/env/installed.py": "",
      });
      Deno.symlinkSync(`${home}/b/name`, `${home}/a/outside.py`);
      const { version } = await node.order("add", "a", {
        exec: [PYTHON, "-u", "a/src/app.py"],
        grants: { read: ["a"] },
      });
      assert.deepEqual(await copied("a", version), ["src/app.py", "src/words.py"]);
      writeFiles(home, { "a/src/words.py": words("new"), "a/data.txt": "2" });
      await node.order("swap", "a");
      assert.equal(textOf("a"), "new 2");
      await node.order("rollback", "a");
      assert.equal(textOf("a"), "old 2");
      for (const name of ["soon", "later"]) {
        writeFiles(home, { [`a/src/${name}`]: "" });
        await until("new data is linked", () => exists(`${home}/servers/a/versions/${version}/src/${name}`));
      }
    });

    await t.step("code in another granted folder is rolled back, and data there stays live", async () => {
      const code = (text: string) => ({
        "d/lib/linked.py": `A = "${text}"`,
        "d/common/shared.py": `B = "${text}"`,
        "d/data/text": text,
      });
      writeFiles(home, {
        ...code("1"),
        "d/app/app.py": SERVER,
        "d/private.py": "",
        "d/app/words.py": `import os, sys
sys.path.insert(0, os.path.dirname(__file__) + "/../common")
import alias, shared
TEXT = alias.A + shared.B + open(os.path.dirname(__file__) + "/../data/text").read()`,
      });
      Deno.symlinkSync("../lib/linked.py", `${home}/d/app/alias.py`);
      Deno.symlinkSync("../private.py", `${home}/d/app/ungranted.py`);
      const { version } = await node.order("add", "d", {
        exec: [PYTHON, "d/app/app.py"],
        grants: { read: ["d/app", "d/lib", "d/common", "d/data"] },
      });
      assert.deepEqual(await copied("d", version), [
        "app/alias.py",
        "app/app.py",
        "app/words.py",
        "common/shared.py",
      ]);
      writeFiles(home, code("2"));
      await node.order("swap", "d");
      assert.equal((await node.order("rollback", "d")).warning, undefined);
      assert.equal(textOf("d"), "112");
    });

    await t.step("a rollback names changed code that is loaded by its absolute path", async () => {
      writeFiles(home, {
        "e/app.py": `import sys; sys.path.insert(0, "${home}/e")\n${SERVER}`,
        "e/words.py": 'TEXT = "old"',
      });
      await node.order("add", "e", { exec: [PYTHON, "e/app.py"], grants: { read: ["e"] } });
      writeFiles(home, { "e/words.py": 'TEXT = "new"' });
      await node.order("swap", "e");
      assert.match(`${(await node.order("rollback", "e")).warning}`, /may be incomplete.*e\/words\.py/);
    });

    await t.step("a wrapper that cannot start its program gets advice", async () => {
      const exec = ["env", "X=1", PYTHON, `${home}/e/app.py`];
      await assert.rejects(node.order("add", "wrapped", { exec }), /without a wrapper/);
      await assert.rejects(node.order("swap", "e", { exec }), /without a wrapper/);
    });

    await t.step("a program in bin gets what it imports, and survives a broken swap", async () => {
      writeFiles(`${home}/b/bin`, {
        "app": `#!${PYTHON}\n${SERVER}`,
        "words.py": "from deep.er import TEXT",
        "deep/er.py": 'TEXT = "deep"',
        "private.py": "",
      });
      const { version } = await node.order("add", "b", { exec: ["b/bin/app"] });
      assert.deepEqual(await copied("b", version), ["bin/app", "bin/deep/er.py", "bin/words.py"]);
      writeFiles(home, { "b/bin/deep/er.py": "broken" });
      await assert.rejects(node.order("swap", "b"), /NameError/);
      assert.equal((await node.order("restart", "b")).version, version);

      writeFiles(home, { "b/bin/deep/er.py": 'TEXT = "mended"' });
      await node.order("swap", "b");
      await Deno.remove(`${home}/servers/b/versions/${version}`, { recursive: true });
      for (const verb of ["check-rollback", "rollback"]) {
        await assert.rejects(node.order(verb, "b"), /has no copy/);
      }
      await assert.rejects(node.write("/configuration/ctl", "rollback\n"), { code: "ENOENT" });
    });

    await t.step("code that runs in place gets a warning, and no rollback", async () => {
      writeFiles(home, { "c/app.py": SERVER, "c/words.py": 'TEXT = ""' });
      const exec = [PYTHON, "c/app.py"];
      const { warning } = await node.order("add", "c", { exec, grants: { read: ["c"], write: ["c"] } });
      assert.match(warning, /runs in place/);
      await node.order("swap", "c", { exec: [...exec, "--new"] });
      await assert.rejects(node.order("rollback", "c"), /has no copy/);

      for (let i = 0; i < 2000; i++) Deno.writeTextFileSync(`${home}/c/${i}.py`, "");
      const warnings: string[] = [];
      assert.equal(
        await keepVersion(home, "c", { exec, grants: { read: ["c"] } }, (text) => warnings.push(text)),
        undefined,
      );
      assert.match(warnings[0], /exceeds 2000 files/);
    });

    await t.step("a failed add leaves nothing but its log", async () => {
      await node.order("rm", "a");
      const configuration = () =>
        Promise.all([node.json("/configuration/status.json"), Deno.readTextFile(`${home}/lux9.yaml`)]);
      const before = await configuration();
      const exec = [
        PYTHON,
        node.source("bad.py", 'def settings(): open("text", "w"); return {}["port"]\nsettings()'),
      ];
      for (const name of ["a", "fresh"]) {
        await assert.rejects(node.order("add", name, { exec }), /KeyError.*It was not added/);
        assert.match(await node.order("log", name), /line 1, in settings/);
      }
      assert.equal(textOf("a"), "old 2");
      assert.ok(!exists(`${home}/servers/fresh`));
      assert.deepEqual(await configuration(), before);
    });
  },
);

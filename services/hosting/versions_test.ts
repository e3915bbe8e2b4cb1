import assert from "node:assert/strict";
import { existsSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { copyFolder } from "./swap/mod.ts";
import { keepVersion, versionOf } from "./versions.ts";

Deno.test("versions of a program", async (t) => {
  const home = await Deno.makeTempDir({ prefix: "lux9-versions-" });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(home, { recursive: true }));
  const write = (text: string) => Deno.writeTextFileSync(`${home}/program`, text);
  const exec = ["./program"];
  const runs = async (name: string, version?: string) =>
    Deno.readTextFileSync((await versionOf(home, name, { exec, version }))!.main);
  write("first");
  const first = await keepVersion(home, "s", { exec });

  await t.step("a kept version outlasts its source, and a home without it takes the source", async () => {
    write("second");
    assert.equal(await runs("s", first), "first");
    assert.equal(await runs("elsewhere", first), "second");
    assert.equal(await versionOf(home, "s", { exec: ["/usr/bin/env"] }), undefined);
  });

  await t.step(
    "an interpreter's script is the code, and in a granted folder it is copied only on request",
    async () => {
      const script = { exec: ["python3", "./program", "--flag"] };
      assert.equal(Deno.readTextFileSync((await versionOf(home, "py", script))!.main), "second");
      assert.equal(await versionOf(home, "py", { ...script, grants: { read: ["."] } }), undefined);
    },
  );

  await t.step("an entry without a version follows its source until it has worked once", async () => {
    assert.equal(await runs("s"), "second");
    write("third");
    await (await versionOf(home, "s", { exec }))!.pin!();
    write("fourth");
    assert.equal(await runs("s"), "third");
  });

  await t.step("old copies go, unless a configuration names them", async () => {
    Deno.writeTextFileSync(`${home}/lux9.yaml`, `servers: {s: {exec: [./program], version: "${first}"}}`);
    const versions: (string | undefined)[] = [];
    for (let i = 0; i < 14; i++) {
      write(`later ${i}`);
      versions.push(await keepVersion(home, "s", { exec }));
    }
    assert.equal(existsSync(`${home}/servers/s/versions/${versions[0]}`), false);
    assert.deepEqual([await runs("s", first), await runs("s")], ["first", "third"]);
    assert.equal(await runs("s", versions[10]), "later 10");
  });
});

Deno.test("a version warns of code that it may lack", async (t) => {
  using home = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const app = `${home.path}/app`;
  Deno.mkdirSync(`${app}/data/code`, { recursive: true });
  for (const name of ["main.py", "data/code/deep.py"]) Deno.writeTextFileSync(`${app}/${name}`, "");
  async function warning(read: string[]): Promise<string> {
    let said = "";
    await keepVersion(
      home.path,
      "s",
      { exec: ["python3", `${app}/main.py`], grants: { read } },
      (text) => said = text,
    );
    return said;
  }
  assert.equal(await warning([app]), "");

  await t.step("among many data files", async () => {
    for (let i = 0; i <= 5000; i++) Deno.linkSync(`${app}/main.py`, `${app}/data/${i}`);
    assert.match(await warning([app]), /app\/data has over 5000 data files/);
  });

  await t.step("behind a large script", async () => {
    Deno.truncateSync(`${app}/main.py`, (4 << 20) + 1);
    assert.match(await warning([]), /main.py has over 4194304 bytes/);
  });
});

Deno.test("a copy of the state names a file whose name is not UTF-8", async () => {
  using from = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  using to = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  Deno.writeTextFileSync(`${from.path}/valid\ufffd`, "");
  await copyFolder(from.path, to.path);
  await new Deno.Command("sh", { args: ["-c", `touch "$(printf 'a\\377')"`], cwd: from.path }).output();
  await assert.rejects(copyFolder(from.path, to.path), /a\ufffd is not UTF-8: rename/);
});

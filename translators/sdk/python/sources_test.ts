import assert from "node:assert/strict";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { changedSource, recordBuild } from "../build_record.ts";
import { pythonSources } from "./sources.ts";

async function write(folder: string, files: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(folder, name)), { recursive: true });
    await Deno.writeTextFile(join(folder, name), text);
  }
}

Deno.test("pythonSources packs declared files, and reports mistakes in their list", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/lux9-`);
  await write(folder.path, { "t/target/a": "", "t/.env": "", "1.csv": "", "a [1].ini": "", "secret": "" });
  await Deno.symlink("..", `${folder.path}/t/up`);
  async function sourcesOf(list: string) {
    await write(folder.path, { "main.py": `lux9_files = ${list}\r\nopen("secret")` });
    return await pythonSources(`${folder.path}/main.py`);
  }
  const { paths, omitted } = await sourcesOf(`[\r\n "t/", # not "secret"\r\n '*.csv', "a [1].ini",\r\n]`);
  assert.deepEqual(paths.map((path) => relative(folder.path, path)), [
    "main.py",
    "t/target/a",
    "1.csv",
    "a [1].ini",
  ]);
  assert.ok(omitted.includes("secret"));
  assert.match((await sourcesOf('["absent"]')).problems[0], /matches no file/);
  assert.match((await sourcesOf('[".."]')).problems[0], /outside/);
  assert.match((await sourcesOf('["t"] + more')).problems[0], /plain strings/);
});

Deno.test("a Python project is stale after a change of any file that its build reads", async () => {
  await using folder = await mkdtempDisposable(`${tmpdir()}/lux9-`);
  await write(folder.path, {
    "build.json": '{"script": "main.py"}',
    "module.wasm": "",
    "main.py": 'import own\nlux9_files = ["t"]',
    "own/__init__.py": "",
    "t/old": "",
    "requirements.txt":
      "-r lists/base.txt # shared\n./one.whl\n--no-index --find-links=wheels\n./lib[fast] ; python_version > '3'\nb @ file:b.tar.gz",
    "lib/pyproject.toml": "",
    "lists/base.txt": "--constraint pins.txt",
  });
  for (
    const name of [
      "t/old",
      "t/new",
      "own/words",
      "lists/pins.txt",
      "one.whl",
      "wheels/two.whl",
      "lib/src/a/data.txt",
      "b.tar.gz",
    ]
  ) {
    await recordBuild(folder.path);
    await write(folder.path, { [name]: "changed" });
    assert.equal(await changedSource(folder.path), name);
  }
});

import assert from "node:assert/strict";
import { dirname } from "node:path";
import { copyCode } from "./copy_code.ts";

async function project(sources: Record<string, string>) {
  const top = await Deno.makeTempDir();
  for (const [name, text] of Object.entries(sources)) {
    await Deno.mkdir(dirname(`${top}/src/${name}`), { recursive: true });
    await Deno.writeTextFile(`${top}/src/${name}`, text);
  }
  const folders = {
    cache: `${top}/cache`,
    packages: `${top}/packages`,
    downloads: `${top}/downloads`,
    locked: `${top}/locked`,
  };
  return {
    top,
    copy: (name: string, into = "copy") => copyCode(`${top}/src/${name}`, `${top}/${into}`, folders),
    [Symbol.asyncDispose]: () => Deno.remove(top, { recursive: true }),
  };
}

Deno.test("copyCode copies a module with its imports, and nothing else", async () => {
  await using made = await project({
    "a b/main.ts":
      `import "lux9"; import "node:fs"; import "../shared/x.ts"; import type { T } from "./gone.ts";
      await import("./late.ts");`,
    "a b/late.ts": "",
    "a b/private.txt": "",
    "shared/x.ts": `import data from "./data.json" with { type: "json" };`,
    "shared/data.json": "1",
  });
  const { top, copy } = made;
  const first = await copy("a b/main.ts");
  assert.equal(first.module, `${top}/copy/a b/main.ts`);
  const names = (folder: string) =>
    [...Deno.readDirSync(`${top}/copy/${folder}`)].map(({ name }) => name).sort();
  assert.deepEqual([names("a b"), names("shared")], [["late.ts", "main.ts"], ["data.json", "x.ts"]]);

  assert.equal((await copy("a b/main.ts", "same")).digest, first.digest);
  await Deno.writeTextFile(`${top}/src/shared/data.json`, "2");
  assert.notEqual((await copy("a b/main.ts", "other")).digest, first.digest);
});

Deno.test("copyCode names the line of an import that cannot work", async () => {
  await using made = await project({
    "bare.ts": '\nimport "yaml";',
    "remote.ts": 'import "https://lux9.invalid/x.ts";',
    "missing.ts": 'import "./gone.ts";',
    "broken.ts": "\n\nconst x = {;",
  });
  const { copy } = made;
  await assert.rejects(copy("bare.ts"), /bare\.ts:2: cannot import "yaml": a server imports "lux9"/);
  await assert.rejects(copy("remote.ts"), /remote\.ts:1: cannot import "https:/);
  await assert.rejects(copy("missing.ts"), /missing\.ts:1: cannot import "\.\/gone\.ts": Module not found/);
  await assert.rejects(copy("broken.ts"), /SyntaxError.*broken\.ts:3:12$/);
  await assert.rejects(copy("none.ts"), { code: "ENOENT" });
  await assert.rejects(copy(""), /is not a file/);
});

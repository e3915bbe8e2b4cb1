import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { galleryFolder } from "../../../translators/gallery/mod.ts";
import { buildTranslator } from "../../../translators/sdk/mod.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { currentModule } from "./current_module.ts";

function write(folder: string, files: Record<string, string>): void {
  Deno.mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) Deno.writeTextFileSync(`${folder}/${name}`, text);
}

Deno.test("a script is built again after a change of an import or of its manifest, whatever the times say", () =>
  inFolder(async (top) => {
    const folder = `${top}/one`;
    const script = async (path = folder) => new TextDecoder().decode((await currentModule(path)).bytes);
    write(folder, {
      "build.json": '{"script": "main.js"}',
      "main.js": 'export { default } from "../lib.js";',
    });
    for (
      const [word, path] of [
        ["first", folder],
        ["second", `${folder}/module.wasm`],
        ["third", `${folder}/main.js`],
      ]
    ) {
      write(top, { "lib.js": `export default () => "${word}";` });
      Deno.utimeSync(`${top}/lib.js`, 0, 0);
      assert.ok((await script(path)).includes(word));
    }
    write(folder, { "manifest.yaml": "name: one\nparameters: [{name: n, type: integer}]" });
    assert.match(await script(), /"n":"number"/);
    Deno.removeSync(`${top}/lib.js`);
    await assert.rejects(script(), /could not be built/);
  }));

Deno.test("a stale module that a command builds is refused, and other files do not make it stale", () =>
  inFolder(async (folder) => {
    const command = ["cp", `${galleryFolder("head")}/module.wasm`, "module.wasm"];
    write(folder, {
      "build.json": JSON.stringify({ command }),
      "main.c": '#include "table.inc"',
      "table.inc": "1",
    });
    await assert.rejects(currentModule(folder), /lux9 translator build/);
    await buildTranslator(folder);
    write(folder, { "cases.yaml": "[]", "sample.txt": "a", "manifest.yaml": "name: one" });
    await currentModule(folder);
    write(folder, { "Cargo.lock": "" });
    await assert.rejects(currentModule(folder), /Cargo\.lock has changed/);
    await buildTranslator(folder);
    write(folder, { "table.inc": "2" });
    await assert.rejects(currentModule(folder), /table\.inc has changed/);
    const { module } = JSON.parse(Deno.readTextFileSync(`${folder}/.built.json`));
    write(folder, { ".built.json": JSON.stringify({ module, sources: {} }) });
    await assert.rejects(currentModule(folder), /An earlier version of Lux9 .* did not record /);
    Deno.removeSync(`${folder}/.built.json`);
    Deno.utimeSync(`${folder}/module.wasm`, 1, 1);
    await assert.rejects(currentModule(folder), { code: "ESTALE" });
  }));

Deno.test("a lone script's exports make its manifest", () =>
  inFolder(async (folder) => {
    write(folder, {
      "My_Tree.js": "export const list = () => [], read = list, inverse = list, names = true;",
      "none.js": "1;",
    });
    const { name, tree, inverse, names } = (await currentModule(`${folder}/My_Tree.js`)).manifest;
    assert.deepEqual([name, tree, inverse, names], ["my-tree", true, true, true]);
    assert.ok(!existsSync(`${folder}/lux9.d.ts`));
    await assert.rejects(currentModule(`${folder}/none.js`), /exports no translator/);
  }));

Deno.test("a lone script needs no annotations, and takes its packages' versions from package.json", () =>
  inFolder(async (folder) => {
    write(folder, {
      "rows.ts": "export default (input) => { const rows = []; rows.push(input.text(), 1); return rows; };",
      "package.json": '{"dependencies": {"gray-matter": "4.0.2"}}',
      // This package turns off a module of Node.js for browsers.
      "matter.js": 'import "npm:gray-matter"; export { default } from "gray-matter";',
    });
    await currentModule(`${folder}/rows.ts`);
    const text = new TextDecoder().decode((await currentModule(`${folder}/matter.js`)).bytes);
    assert.deepEqual(new Set(text.match(/gray-matter\/[\d.]+/g)), new Set(["gray-matter/4.0.2"]));
  }));

Deno.test("a project takes its packages from package.json, without node_modules", () =>
  inFolder(async (folder) => {
    write(folder, {
      "build.json": '{"script": "main.js"}',
      "deno.json": "{}",
      "package.json": '{"dependencies": {"gray-matter": "4.0.2"}}',
      "main.js": 'export { default } from "gray-matter";',
    });
    const text = new TextDecoder().decode((await currentModule(folder)).bytes);
    assert.deepEqual(new Set(text.match(/gray-matter\/[\d.]+/g)), new Set(["gray-matter/4.0.2"]));
    assert.ok(!existsSync(`${folder}/node_modules`));
  }));

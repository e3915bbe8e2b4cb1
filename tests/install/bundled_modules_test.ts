/** The bundler and the real launcher, with a program of a few lines. */
import assert from "node:assert/strict";
import { bundleModules } from "../../cli/machine/bundler/mod.ts";
import { PLAIN_COMMANDS } from "../../cli/base/command_line/plain_call.ts";
import { listFiles } from "../../node/releases/manifest/mod.ts";
import { editedSources } from "../../node/releases/program/mod.ts";
import { LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";
import { mustRun } from "../interop/command.ts";
import { inFolder } from "../support/lux9_command.ts";

const PROGRAM = {
  "cli/main.ts": `import { shared } from "./shared.ts";
    const name = "./lazy.ts";
    const lazy = await import(
      import.meta.resolve(name)
    );
    const worker = new Worker(new URL("./thread.ts", import.meta.url), { type: "module" });
    worker.onmessage = ({ data }) => {
      const stack = new Error().stack;
      const asset = Deno.readTextFileSync(new URL("asset.txt", import.meta.url));
      const isBundled = Deno.mainModule.endsWith("/dist/cli/main.ts");
      console.log(JSON.stringify({ ...shared, isOneCopy: lazy.shared === shared, isBundled, asset, stack, worker: data }));
      worker.terminate();
    };`,
  "cli/shared.ts": 'export const shared = { word: "old" };',
  "cli/lazy.ts": 'export { shared } from "./shared.ts";',
  "cli/thread.ts": `import leven from "leven";
    postMessage({ distance: leven("cat", "cow"), url: location.href, stack: new Error().stack });`,
  "cli/asset.txt": "an asset",
  "os/no_inspector.ts": "",
};

async function writeProgram(folder: string): Promise<void> {
  for (const name of ["cli", "os", ".lux9/deno-dir"]) {
    Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
  }
  for (const [path, text] of Object.entries(PROGRAM)) Deno.writeTextFileSync(`${folder}/${path}`, text);
  for (const name of ["lux9", "deno.json", "deno.lock"]) {
    Deno.copyFileSync(`${PROGRAM_ROOT}/${name}`, `${folder}/${name}`);
  }
  Deno.symlinkSync(`${Deno.env.get("DENO_DIR")}/npm`, `${folder}/.lux9/deno-dir/npm`);
  await bundleModules(folder);
}

Deno.test("a program with bundled modules", (t) =>
  inFolder(async (top) => {
    const folder = `${top}/a program`;
    await writeProgram(folder);
    const built = await listFiles(`${folder}/dist`);
    const env = { LUX9_DENO: Deno.execPath(), LUX9_WASMTIME: "unused", LUX9_FOLLOW: "0" };
    const start = async () => JSON.parse(await mustRun(`${folder}/lux9`, [], { env }));

    await t.step("finds its modules, Workers, packages and assets, and names source lines", async () => {
      const { isBundled, isOneCopy, asset, stack, worker } = await start();
      assert.deepEqual([isBundled, isOneCopy, asset, worker.distance], [true, true, "an asset", 2]);
      assert.match(worker.url, /dist\/cli-thread\/main\.js$/);
      assert.match(stack, /program\/cli\/main\.ts:8:/);
      assert.match(worker.stack, /program\/cli\/thread\.ts:2:/);
    });

    await t.step("has the same bytes wherever it is built", async () => {
      await writeProgram(`${top}/some/other`);
      assert.deepEqual(await listFiles(`${top}/some/other/dist`), built);
    });

    await t.step("runs from source after an edit that keeps the size and the mtime", async () => {
      const path = `${folder}/cli/shared.ts`;
      const { mtime } = Deno.statSync(path);
      Deno.writeTextFileSync(path, PROGRAM["cli/shared.ts"].replace("old", "new"));
      Deno.utimeSync(path, mtime!, mtime!);
      const { word, isBundled } = await start();
      assert.deepEqual([word, isBundled], ["new", false]);
      const files = await listFiles(folder, (path) => path === ".lux9");
      assert.deepEqual(await editedSources(folder, files), ["cli/shared.ts"]);
    });

    await t.step("changes in one chunk when it is built again", async () => {
      await bundleModules(folder);
      const { word, isBundled } = await start();
      assert.deepEqual([word, isBundled], ["new", true]);
      const known = new Set(built.map(({ sha256 }) => sha256));
      const changed = (await listFiles(`${folder}/dist`)).filter(({ sha256 }) => !known.has(sha256));
      assert.match(changed.map(({ path }) => path).join(" "), /^cli\/\w{8}\.js sources\.sha256$/);
    });
  }));

Deno.test("the launcher knows the short commands", () => {
  assert.ok(Deno.readTextFileSync(LAUNCHER).includes(`${PLAIN_COMMANDS.join(" | ")})`));
});

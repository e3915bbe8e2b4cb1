/** The bundler and the real launcher, with a program of a few lines. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { bundleModules } from "../../cli/machine/bundler/mod.ts";
import { buildLocalModules } from "../../cli/machine/bundler/local_modules.ts";
import { CONFINED_PROGRAMS } from "../../cli/machine/bundler/layout.ts";
import { PLAIN_COMMANDS } from "../../cli/base/command_line/plain_call.ts";
import { listFiles } from "../../node/releases/manifest/mod.ts";
import { editedSources } from "../../node/releases/program/mod.ts";
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { mustRun } from "../interop/command.ts";
import { inFolder } from "../support/lux9_command.ts";

const PROGRAM = {
  "cli/main.ts": `import { shared } from "./shared.ts";
    if (Deno.args[0] === "wait") {
      console.log("started");
      await Deno.stdin.read(new Uint8Array(1));
    }
    const name = "./lazy.ts";
    const lazy = await import(
      import.meta.resolve(name)
    );
    const worker = new Worker(new URL("./thread.ts", import.meta.url), { type: "module" });
    worker.onmessage = ({ data }) => {
      const stack = new Error().stack;
      const asset = Deno.readTextFileSync(new URL("asset.txt", import.meta.url));
      const isBundled = Deno.mainModule.endsWith("/dist/cli/main.ts");
      const confined = new URL("../translators/engine/process/main.ts", import.meta.url).pathname;
      const into = Deno.env.get("LUX9_BUNDLE_INTO");
      console.log(JSON.stringify({ ...shared, isOneCopy: lazy.shared === shared, isBundled, asset, stack, worker: data, confined, into }));
      worker.terminate();
    };`,
  "cli/shared.ts": 'export const shared = { word: "old" };',
  "cli/lazy.ts": 'export { shared } from "./shared.ts";',
  "cli/thread.ts": `import leven from "leven";
    postMessage({ distance: leven("cat", "cow"), url: location.href, stack: new Error().stack });`,
  "cli/asset.txt": "an asset",
  "os/no_inspector.ts": "",
  "translators/engine/process/main.ts": "",
};

const env = { LUX9_DENO: Deno.execPath(), LUX9_WASMTIME: "unused", LUX9_FOLLOW: "0", LUX9_BUNDLE: "" };

function writeProgram(folder: string): void {
  for (const name of ["cli", "os", "translators/engine/process", ".lux9/deno-dir"]) {
    Deno.mkdirSync(`${folder}/${name}`, { recursive: true });
  }
  for (const [path, text] of Object.entries(PROGRAM)) Deno.writeTextFileSync(`${folder}/${path}`, text);
  for (const name of ["lux9", "deno.json", "deno.lock"]) {
    Deno.copyFileSync(`${PROGRAM_ROOT}/${name}`, `${folder}/${name}`);
  }
  cpSync(`${PROGRAM_ROOT}/cli/launcher`, `${folder}/cli/launcher`, { recursive: true });
  Deno.symlinkSync(`${Deno.env.get("DENO_DIR")}/npm`, `${folder}/.lux9/deno-dir/npm`);
}

Deno.test("a program with bundled modules", (t) =>
  inFolder(async (top) => {
    const folder = `${top}/a program`;
    writeProgram(folder);
    await bundleModules(folder);
    const built = await listFiles(`${folder}/dist`);
    const start = async () => JSON.parse(await mustRun(`${folder}/lux9`, [], { env }));

    await t.step("finds its modules, Workers, packages and assets, and names source lines", async () => {
      const { isBundled, isOneCopy, asset, stack, worker } = await start();
      assert.deepEqual([isBundled, isOneCopy, asset, worker.distance], [true, true, "an asset", 2]);
      assert.match(worker.url, /dist\/cli-thread\/main\.js$/);
      assert.match(stack, /program\/cli\/main\.ts:12:/);
      assert.match(worker.stack, /program\/cli\/thread\.ts:2:/);
    });

    await t.step("has the same bytes wherever it is built", async () => {
      writeProgram(`${top}/some/other`);
      await bundleModules(`${top}/some/other`);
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

Deno.test("a checkout with modules of its own", (t) =>
  inFolder(async (top) => {
    const folder = `${top}/a program`;
    const builds = `${folder}/.lux9/deno-dir/modules`;
    writeProgram(folder);
    const start = async (more = {}, root = folder) =>
      JSON.parse(await mustRun(`${root}/lux9`, [], { env: { ...env, ...more } }));
    const edit = (word: string) =>
      Deno.writeTextFileSync(`${folder}/cli/shared.ts`, PROGRAM["cli/shared.ts"].replace("old", word));
    const names = () => Array.from(Deno.readDirSync(builds), ({ name }) => name).sort();

    await t.step("asks for a build, unless tests have forbidden that", async () => {
      assert.equal((await start()).into, builds);
      assert.equal((await start({ LUX9_BUNDLE: Deno.env.get("LUX9_BUNDLE") })).into, undefined);
    });

    await t.step("makes one of two builds at once, in place of a killed one", async () => {
      Deno.mkdirSync(`${builds}/0/cli`, { recursive: true });
      await Promise.all([buildLocalModules(folder, builds), buildLocalModules(folder, builds)]);
      assert.deepEqual(names(), ["0", "current"]);
      const { into, asset, stack, worker, confined } = await start();
      assert.deepEqual([into, asset, worker.distance], [undefined, "an asset", 2]);
      assert.match(worker.url, /modules\/0\/cli-thread\/main\.js$/);
      assert.match(confined, /modules\/0\/translators-engine-process-main\/main\.js$/);
      assert.match(stack, /program\/cli\/main\.ts:12:/);
    });

    await t.step(
      "runs the source after an edit, and keeps a build while a process may load from it",
      async () => {
        const options = { env, stdin: "piped", stdout: "piped" } as const;
        await using old = new Deno.Command(`${folder}/lux9`, { ...options, args: ["wait"] }).spawn();
        const output = old.stdout.pipeThrough(new TextDecoderStream()).values();
        await output.next();
        edit("new");
        const edited = await start();
        assert.deepEqual([edited.word, edited.into], ["new", builds]);
        await buildLocalModules(folder, builds);
        assert.match((await start()).worker.url, /modules\/1\//);
        await old.stdin.close();
        const { word, isOneCopy } = JSON.parse((await Array.fromAsync(output)).join(""));
        assert.deepEqual([word, isOneCopy], ["old", true]);
        await old.status;
        await buildLocalModules(folder, builds);
        assert.deepEqual(names(), ["0", "current"]);
      },
    );

    await t.step("runs the source after a move", async () => {
      Deno.renameSync(folder, `${top}/moved`);
      assert.match((await start({}, `${top}/moved`)).worker.url, /moved\/cli\/thread\.ts$/);
    });
  }));

Deno.test("the bundler knows the programs of confined processes", () => {
  assert.deepEqual(CONFINED_PROGRAMS.filter((path) => !exists(`${PROGRAM_ROOT}/${path}`)), []);
});

Deno.test("the launcher knows the short commands", () => {
  const script = Deno.readTextFileSync(`${PROGRAM_ROOT}/cli/launcher/choose_modules.sh`);
  assert.ok(script.includes(`${PLAIN_COMMANDS.join(" | ")})`));
});

import assert from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { bundlerCache } from "./bundler_cache.ts";
import { buildScriptFile } from "../build.ts";

Deno.test("the first build needs no registry", async () => {
  await using work = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  const own = Deno.env.get("DENO_DIR")!;
  work.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.symlink(`${own}/npm`, `${folder}/npm`);
  await Deno.writeTextFile(`${folder}/one.js`, "export default () => 1;");
  Deno.env.set("DENO_DIR", folder);
  work.defer(() => Deno.env.set("DENO_DIR", own));
  await buildScriptFile(`${folder}/one.js`, "one");
  // A download of esbuild or of the polyfills would go through this folder.
  assert.deepEqual(globSync(`${folder}/bundler/npm/*/*`), []);
});

Deno.test("the bundler uses the user's cache if the program's folder cannot be written", async () => {
  const home = await Deno.realPath(await Deno.makeTempDir());
  await using work = new AsyncDisposableStack();
  // Not even root can make a folder in /sys.
  const cacheWith = (variables: Record<string, string>) =>
    bundlerCache(new Map(Object.entries({ DENO_DIR: "/sys", HOME: home, ...variables })), work);
  try {
    assert.equal(await cacheWith({ DENO_DIR: home }), `${home}/bundler`);
    assert.equal(await cacheWith({ XDG_CACHE_HOME: home }), `${home}/lux9/bundler`);
    assert.equal(await cacheWith({ XDG_CACHE_HOME: "relative" }), `${home}/.cache/lux9/bundler`);
    const temporary = await cacheWith({ HOME: "/sys" });
    assert.ok(existsSync(temporary));
    await work.disposeAsync();
    assert.ok(!existsSync(temporary));
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

import assert from "node:assert/strict";
import { bundlerCache } from "./bundler_cache.ts";

Deno.test("the bundler uses the user's cache if the program's folder cannot be written", async () => {
  const home = await Deno.realPath(await Deno.makeTempDir());
  // Not even root can make a folder in /sys.
  const cacheWith = (variables: Record<string, string>) =>
    bundlerCache(new Map(Object.entries({ DENO_DIR: "/sys", HOME: home, ...variables })));
  try {
    assert.equal(await cacheWith({ DENO_DIR: home }), `${home}/bundler`);
    assert.equal(await cacheWith({ XDG_CACHE_HOME: home }), `${home}/lux9/bundler`);
    assert.equal(await cacheWith({ XDG_CACHE_HOME: "relative" }), `${home}/.cache/lux9/bundler`);
    await assert.rejects(cacheWith({ HOME: "" }), /\/sys\/bundler/);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

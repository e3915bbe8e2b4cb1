import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { bundlerCache } from "./bundler_cache.ts";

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

import assert from "node:assert/strict";
import { run } from "../../tests/interop/command.ts";
import { LAUNCHER } from "../../os/mod.ts";

Deno.test("uninstall names the cache that the launcher uses, which ignores a relative XDG_CACHE_HOME", async () => {
  const user = await Deno.makeTempDir({ prefix: "lux9-uninstall-" });
  try {
    for (const cache of [".cache", "other"]) await Deno.mkdir(`${user}/${cache}/lux9`, { recursive: true });
    for (const [value, cache] of [["other", ".cache"], [`${user}/other`, "other"]]) {
      const options = { cwd: user, env: { HOME: user, XDG_CACHE_HOME: value } };
      const { stdout } = await run(LAUNCHER, ["uninstall", "--home", `${user}/home`], options);
      assert.equal(/(\S+) +caches, which/.exec(stdout)?.[1], `${user}/${cache}/lux9`, stdout);
    }
  } finally {
    await Deno.remove(user, { recursive: true });
  }
});

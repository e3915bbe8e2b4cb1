import assert from "node:assert/strict";
import { CACHE_SIGNATURE, Exclusions, isNamedCache } from "./exclusions.ts";

/** A disk whose only name is d/CACHEDIR.TAG. */
const diskWith = (text, kind = "file") => ({
  stat: (path) => path === "d/CACHEDIR.TAG" ? { kind } : undefined,
  head: (_path, bytes) => new TextEncoder().encode(text).subarray(0, bytes),
});

Deno.test("a backup leaves a cache out only if it was asked to, and a regular file has the whole signature", () => {
  const asked = new Exclusions({ excludeCaches: true });
  const tagged = diskWith(`${CACHE_SIGNATURE}\n# A comment`);
  assert.ok(asked.isCache(tagged, "d"));
  assert.ok(!asked.isCache(tagged, ""));
  for (const settings of [undefined, {}]) assert.ok(!new Exclusions(settings).isCache(tagged, "d"));
  for (
    const disk of [diskWith(""), diskWith(CACHE_SIGNATURE.slice(0, -1)), diskWith(CACHE_SIGNATURE, "symlink")]
  ) {
    assert.ok(!asked.isCache(disk, "d"));
  }
  assert.deepEqual([".cache", "a/.cache/b", "a.cache", ".cached"].map(isNamedCache), [
    true,
    true,
    false,
    false,
  ]);
});

Deno.test("ignore files are waived in the named directories and below them, and nowhere else", () => {
  const exclusions = new Exclusions({ includeIgnored: ["a/b"] });
  const dirs = ["", "a", "a/b", "a/b/c", "a/bc"];
  assert.deepEqual(dirs.filter((dir) => exclusions.waivesRulesIn(dir)), ["a/b", "a/b/c"]);
});

Deno.test("an excluded pattern that begins with # is no comment", () => {
  const { patterns } = new Exclusions({ exclude: ["#*#", "*.tmp"] });
  assert.deepEqual(["#a#", "d/a.tmp", "a"].map((path) => patterns.ignores(path, false)), [true, true, false]);
});

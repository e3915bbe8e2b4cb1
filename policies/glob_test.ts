import assert from "node:assert/strict";
import { seeded } from "../state/disk/random.ts";
import { seeds } from "../tests/support/seeds.ts";
import { GlobIndex, literalOf, sampleOf, stemOf } from "./glob.ts";

Deno.test("the index of a policy's globs finds exactly those that match a name", () => {
  const AS_REGEXP = { "a": "a", "b": "b", "😀": "😀", "\\*": "\\*", "*": ".*", "?": "." };
  for (const seed of seeds(10, 500)) {
    const { below } = seeded(seed);
    const some = (choices) => Array.from({ length: 1 + below(4) }, () => choices[below(choices.length)]);
    const globs = Array.from({ length: 30 }, () => some(Object.keys(AS_REGEXP)))
      .filter((tokens) => tokens.includes("*") || tokens.includes("?"))
      .map((
        tokens,
      ) => [tokens.join(""), new RegExp(`^${tokens.map((token) => AS_REGEXP[token]).join("")}$`, "u")]);
    const index = new GlobIndex();
    for (const [glob] of globs) index.add(glob, glob);
    for (let tries = 0; tries < 30; tries++) {
      const name = some(["a", "b", "😀", "*"]).join("");
      const found = [];
      index.match(name, found);
      const expected = globs.filter(([, regexp]) => regexp.test(name)).map(([glob]) => glob);
      assert.deepEqual(found.sort(), expected.sort(), `seed ${seed}, ${name}`);
    }
  }
});

Deno.test("an escaped wildcard is part of a name, and a glob's stem ends at the first real one", () => {
  assert.deepEqual(["a", "a\\*", "a*", "?"].map(literalOf), ["a", "a*", undefined, undefined]);
  assert.deepEqual(["/a//b\\?/*.c/d", "/a/b/", "/**/a"].map(stemOf), [["a", "b?"], ["a", "b"], []]);
  assert.deepEqual(sampleOf("/a\\?/*.c"), ["a?", "*.c"]);
});

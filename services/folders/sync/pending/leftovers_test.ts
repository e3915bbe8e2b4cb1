import assert from "node:assert/strict";
import { Leftovers } from "./leftovers.ts";

Deno.test("Leftovers: the advice removes only what it has copied, and copies no file over another", () => {
  const leftovers = new Leftovers();
  for (const path of ["a/clip.mov", "b/clip.mov", "pw"]) leftovers.found(path);
  const paths = "/data/a/clip.mov /data/pw";
  assert.match(
    leftovers.warning("/data")!,
    new RegExp(`To move 2 of them .*: lux9 get -r ${paths} DIR && lux9 rm -r ${paths} \\(`),
  );
});

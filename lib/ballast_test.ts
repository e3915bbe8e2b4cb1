import assert from "node:assert/strict";
import { Ballast } from "./ballast.ts";

const PACK_BYTES = 4 * 1024 * 1024;

Deno.test("only a long transfer takes the ballast, which needs no memory", () => {
  const ballast = new Ballast();
  ballast.notePassing(PACK_BYTES);
  assert.equal(ballast.isHeld, false);
  const before = Deno.memoryUsage().rss;
  for (let i = 0; i < 10; i++) ballast.notePassing(PACK_BYTES);
  assert.equal(ballast.isHeld, true);
  assert.ok(Deno.memoryUsage().rss - before < 100 * 1024 * 1024);
  ballast.drop();
  ballast.notePassing(PACK_BYTES);
  assert.equal(ballast.isHeld, false);
  ballast.drop();
});

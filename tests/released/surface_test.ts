import assert from "node:assert/strict";
import { PREVIOUS_RELEASE } from "./program.ts";
import { parseSurface, surfaceOf } from "./surface.ts";

Deno.test("every export, command, flag, exit code, route and MCP tool of the previous release is still there", async () => {
  const today = await surfaceOf(new URL("../../", import.meta.url));
  const list = new URL(`testdata/${PREVIOUS_RELEASE}.txt`, import.meta.url);
  const released = parseSurface(Deno.readTextFileSync(list));
  const gone = [...released].flatMap(([owner, names]) => {
    const now = today.get(owner);
    return now ? names.filter((name) => !now.includes(name)).map((name) => `${owner}: ${name}`) : [owner];
  });
  assert.ok(released.size > 50);
  assert.deepEqual(gone, []);
});

import assert from "node:assert/strict";
import { earliestTime, FUTURE_SEC_MAX } from "../../state/record/mod.ts";
import { parseSurface, surfaceOf } from "./surface.ts";

const today = await surfaceOf(new URL("../../", import.meta.url));

for (const release of ["3c6f921", "c273337", "16372cea", "7e362c35", "48337fb4", "f96febb5", "8100a91e4"]) {
  Deno.test(`every export, command, flag, exit code, route and MCP tool of ${release} is still there`, () => {
    const released = parseSurface(Deno.readTextFileSync(new URL(`testdata/${release}.txt`, import.meta.url)));
    const gone = [...released].flatMap(([owner, names]) => {
      const now = today.get(owner);
      return now ? names.filter((name) => !now.includes(name)).map((name) => `${owner}: ${name}`) : [owner];
    });
    assert.ok(released.size > 50);
    assert.deepEqual(gone, []);
  });
}

Deno.test("state/record: the bounds of format 5 have their released values", () => {
  assert.deepEqual([FUTURE_SEC_MAX, earliestTime(2 ** 40), earliestTime(2 ** 40 + 1)], [
    86_400,
    0,
    1_600_000_001,
  ]);
});

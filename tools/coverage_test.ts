import assert from "node:assert/strict";
import { lux9 } from "../tests/support/lux9_command.ts";

Deno.test("./lux9 task coverage names a path that does not exist", async () => {
  for (const args of [["mistyped"], ["--source", "mistyped"]]) {
    const { code, err } = await lux9("task", "coverage", ...args);
    assert.match(err, /^mistyped does not exist/m);
    assert.equal(code, 2);
  }
});

import assert from "node:assert/strict";
import { numberOptions } from "./number_options.ts";

Deno.test("numberOptions overrides defaults, and refuses unknown names and other values", () => {
  const defaults = { a: 1, b: 2 };
  assert.deepEqual(numberOptions({ b: "3" }, defaults), { a: 1, b: 3 });
  assert.throws(() => numberOptions({ toString: 1 }, defaults), /the options are a, b/);
  for (const a of [0, 1.5, "1k", null]) {
    assert.throws(() => numberOptions({ a }, defaults), { code: "EINVAL" });
  }
});

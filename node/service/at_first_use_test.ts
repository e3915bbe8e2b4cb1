import assert from "node:assert/strict";
import { AtFirstUse } from "./at_first_use.ts";

Deno.test("a part is loaded once, at its first use, and again after a failure", async () => {
  let attempts = 0;
  const part = new AtFirstUse(() =>
    ++attempts === 1 ? Promise.reject(new Error("full")) : Promise.resolve(attempts)
  );
  assert.deepEqual([await part.settled(), part.isUsed, attempts], [undefined, false, 0]);
  await Promise.all([assert.rejects(part.get(), /full/), part.settled()]);
  assert.deepEqual(await Promise.all([part.get(), part.get(), part.settled()]), [2, 2, 2]);
  assert.deepEqual([part.value, part.isUsed], [2, true]);
});

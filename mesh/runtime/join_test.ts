import assert from "node:assert/strict";
import { NineError } from "../../os/mod.ts";
import { joinBy } from "./join.ts";

Deno.test("joinBy dials again after a hang-up, but not after a refused connection", async () => {
  for (const [code, expected] of [["ECONNRESET", 3], ["ECONNREFUSED", 1]] as const) {
    let dials = 0;
    const net = { learn() {}, connect: () => Promise.reject(new NineError(code, `dial ${++dials}`)) };
    await assert.rejects(joinBy({ addresses: [] } as never, "beta", {} as never, net as never), { code });
    assert.equal(dials, expected);
  }
});

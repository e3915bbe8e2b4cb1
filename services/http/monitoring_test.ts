import assert from "node:assert/strict";
import { healthz } from "./monitoring.ts";

Deno.test("healthz says down without the reason, and up once the node answers", async () => {
  let pings = 0;
  const app = healthz({
    ping: () => pings++ === 0 ? Promise.reject(new Error("/home/ann")) : Promise.resolve(),
  });
  for (const expected of ["503 down\n", "200 up\n"]) {
    const response = await app.request("/healthz");
    assert.equal(`${response.status} ${await response.text()}`, expected);
  }
});

import assert from "node:assert/strict";
import { withFlags } from "./changes.ts";

Deno.test("a listener that both lux9.yaml and a flag name opens once, unless its port is 0", () => {
  const fixed = ["127.0.0.1:8090", "tcp!127.0.0.1!5640,users=trust"];
  assert.deepEqual(withFlags(fixed, [...fixed, "8091"]), [...fixed, "8091"]);
  const free = ["0", "127.0.0.1:0", "tcp!127.0.0.1!0,users=trust"];
  assert.deepEqual(withFlags(free, free), [...free, ...free]);
});

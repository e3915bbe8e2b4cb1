import assert from "node:assert/strict";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { expect, FILES, get, put } from "./requests.ts";
import { HttpRig } from "./rig.ts";

Deno.test("a view that refuses a text answers 422 with the reason", {
  ignore: !skipUnless("views by HTTP", WASMTIME),
}, async () => {
  await using rig = await HttpRig.start();
  await expect(201, put(rig, "/data/c.yaml", "port: 80\n"));
  const refusals = [
    ["/x/yaml2json/data/c.yaml", '{"port": 80 80}', /Not saved.*not JSON.*@refused/],
    ["/x/yaml2json,json/data/c.yaml/port", "eighty", /Not saved.*no number.*@refused/],
  ] as const;
  for (const face of [FILES, "/dav"]) {
    for (const [view, body, reason] of refusals) {
      assert.match(await expect(422, rig.fetch(face + view, { method: "PUT", body })), reason);
    }
  }
  assert.equal(await get(rig, "/data/c.yaml"), "port: 80\n");
  await expect(200, put(rig, "/x/yaml2json/data/c.yaml", '{"port": 81}'));
  assert.equal(await get(rig, "/data/c.yaml"), "port: 81\n");
});

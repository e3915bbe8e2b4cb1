import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { NineError } from "../../os/mod.ts";
import { MountTop } from "./mount_top.ts";

Deno.test("a question about the top is given up when the connection is lost, and none follows until it ends", async () => {
  let isAway = false;
  const top = new MountTop(() => isAway);
  const late = Promise.withResolvers<string>();
  const asking = top.ask(() => late.promise);
  isAway = true;
  assert.equal(await asking, undefined);
  isAway = false;
  assert.equal(await top.ask(() => "fresh"), undefined);
  late.reject(new NineError("EIO", "Too late"));
  await setImmediate();
  assert.equal(await top.ask(() => "fresh"), "fresh");
});

Deno.test("the top gets a substitute answer if the far node is down, but not for other errors", async () => {
  const top = new MountTop(() => false);
  assert.equal(await top.ask(() => Promise.reject(new NineError("ENOTCONN", "alpha is off"))), undefined);
  await assert.rejects(top.ask(() => Promise.reject(new NineError("ESTALE", "Gone"))), { code: "ESTALE" });
});

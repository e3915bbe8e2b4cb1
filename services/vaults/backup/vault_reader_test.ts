import assert from "node:assert/strict";
import { pause } from "../../../lib/async/pause.ts";
import { Errno, NineError, SpecificError } from "../../../os/mod.ts";
import { LEFT_EXCHANGE } from "../../../state/volume/mod.ts";
import { VaultReader } from "./vault_reader.ts";

Deno.test("VaultReader tries again if the volume has left the exchange, whatever the message says", async () => {
  assert.equal(await attemptsUntil(new SpecificError("EIO", "Any text", "left-exchange")), 2);
  assert.equal(await attemptsUntil(new NineError("EIO", LEFT_EXCHANGE)), 1);
});

async function attemptsUntil(error: NineError): Promise<number> {
  let attempts = 0;
  const reader = new VaultReader({
    signal: new AbortController().signal,
    open() {
      attempts++;
      return Promise.reject(error);
    },
    known: () => assert.fail("No job runs"),
  });
  await assert.rejects(reader.fetch(() => Promise.resolve(true)), error);
  return attempts;
}

Deno.test("a read fails when its vault stalls, and later ones do not wait until it answers again", async () => {
  const opening = Promise.withResolvers<never>();
  const reader = new VaultReader({
    signal: new AbortController().signal,
    stallMs: 20,
    open: () => opening.promise,
    known: () => assert.fail("No job runs"),
  });
  const read = () => reader.fetch(() => Promise.resolve(true));
  const stalled = { errno: Errno.ETIMEDOUT };
  await assert.rejects(read(), stalled);
  await assert.rejects(Promise.race([read(), pause(0)]), stalled);

  const answer = new NineError("EIO", "The vault has answered");
  opening.reject(answer);
  await reader.ended;
  await assert.rejects(read(), answer);
});

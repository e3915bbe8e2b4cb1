import assert from "node:assert/strict";
import { NineError, SpecificError } from "../../../os/mod.ts";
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

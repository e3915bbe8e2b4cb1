import assert from "node:assert/strict";
import { newSecret, signingKey } from "./ed25519.ts";
import { sharedSecret } from "./x25519.ts";

Deno.test("sharedSecret: the holders of two keys get the same secret, and a third one another", () => {
  const a = newSecret();
  const b = newSecret();
  const c = newSecret();
  const shared = (own: Uint8Array, other: Uint8Array) => sharedSecret(own, signingKey(other).publicKey);
  assert.deepEqual(shared(a, b), shared(b, a));
  assert.notDeepEqual(shared(a, b), shared(c, a));
});

Deno.test("sharedSecret: refuses public keys of small order, whose secret everybody would know", () => {
  for (const hex of ["01".padEnd(64, "0"), "0".repeat(64), `ec${"f".repeat(60)}7f`]) {
    assert.throws(() => sharedSecret(newSecret(), Uint8Array.fromHex(hex)));
  }
});

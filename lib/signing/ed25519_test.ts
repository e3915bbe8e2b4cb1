import assert from "node:assert/strict";
import { newSecret, rememberValidSignatures, signingKey, verifySignature } from "./ed25519.ts";

Deno.test("verifySignature: a remembered signature holds only for its own key and bytes", () => {
  rememberValidSignatures();
  const key = signingKey(newSecret());
  const other = signingKey(newSecret());
  const bytes = Uint8Array.of(1, 2, 3);
  const signature = key.sign(bytes);
  for (let time = 0; time < 2; time++) {
    assert.equal(verifySignature(key.publicKey, bytes, signature), true);
    assert.equal(verifySignature(other.publicKey, bytes, signature), false);
    assert.equal(verifySignature(key.publicKey, bytes.subarray(1), signature), false);
    assert.equal(verifySignature(key.publicKey, bytes, other.sign(bytes)), false);
  }
});

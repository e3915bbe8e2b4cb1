import assert from "node:assert/strict";
import { Authors, copyKey, type SignedRecord } from "../record/mod.ts";
import type { Rights } from "../volume/mod.ts";
import { keyToAdmit } from "./rights.ts";

Deno.test("an unknown key is admitted only if a writer has claimed it and it signed the record", () => {
  const { publicKey: key, sign } = copyKey(new Uint8Array(32).fill(1));
  const hash = new Uint8Array(32);
  const record = { record: { key }, hash, signature: sign(hash) } as unknown as SignedRecord;
  const rights = {
    isReader: false,
    members: new Map([[key.toHex(), "ann"]]),
    changers: new Set(["ann", "bob"]),
  };
  const admits = (peer: string | undefined, more: Partial<Rights> = {}, signed = record) =>
    keyToAdmit(signed, new Authors([], []), { ...rights, ...more }, peer) !== undefined;
  assert.ok(admits("ann"));
  assert.ok(admits("reader", { isReader: true }));
  assert.ok(!admits("reader"));
  assert.ok(!admits(undefined));
  assert.ok(!admits("ann", { members: new Map() }));
  assert.ok(!admits("bob", { changers: new Set(["bob"]) }));
  assert.ok(!admits("ann", {}, { ...record, hash: hash.with(0, 1) }));
});

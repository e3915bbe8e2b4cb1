import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import { HashedInput } from "./hashed_input.ts";

Deno.test("HashedInput hashes a stream in the middle of its reading, and loses no byte", async () => {
  const bytes = Uint8Array.of(1, 2, 3, 4, 5);
  const input = new HashedInput((offset, into) => readBytes(bytes, offset, into.subarray(0, 2)));
  const got = new Uint8Array(bytes.length);
  await input.read(0, got.subarray(0, 1));
  assert.equal(await input.hash(() => true), createHash("sha256").update(bytes).digest("hex"));
  for (let at = 1; at < got.length; at++) await input.read(at, got.subarray(at, at + 1));
  assert.deepEqual([got, await input.read(got.length, got)], [bytes, 0]);
});

Deno.test("HashedInput gives up on an endless stream, which stays readable", async () => {
  const input = new HashedInput((_, into) => into.length);
  assert.equal(await input.hash(() => false), undefined);
  assert.equal(await input.read(0, new Uint8Array(3)), 3);
});

import assert from "node:assert/strict";
import { anonymousBytes, MIB, rssBytes } from "./process.ts";

Deno.test("memory is counted in bytes, whatever the size of the machine's pages", () => {
  const held = new Uint8Array(256 * MIB).fill(1);
  assert.ok(rssBytes(Deno.pid) >= held.length);
  assert.ok(anonymousBytes(Deno.pid) >= held.length);
});

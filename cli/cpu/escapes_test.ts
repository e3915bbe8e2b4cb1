import assert from "node:assert/strict";
import { Escapes } from "./escapes.ts";

function scanned(...pieces: string[]): [string, string | undefined] {
  const escapes = new Escapes();
  const results = pieces.map((piece) => escapes.scan(new TextEncoder().encode(piece)));
  return [results.map(({ bytes }) => new TextDecoder().decode(bytes)).join(""), results.at(-1)!.escape];
}

Deno.test("Escapes: a tilde counts only at the start of a line, also across reads", () => {
  assert.deepEqual(scanned("~."), ["", "hang up"]);
  assert.deepEqual(scanned("ls\r", "~", "dx"), ["ls\r", "detach"]);
  assert.deepEqual(scanned("cd ~d"), ["cd ~d", undefined]);
  assert.deepEqual(scanned("~/bin\r~~."), ["~/bin\r~.", undefined]);
});

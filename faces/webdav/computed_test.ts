import assert from "node:assert/strict";
import type { FileInfo, Files } from "../client/files/mod.ts";
import { withLength } from "./computed.ts";

const OUTPUT = { type: "file", path: "/data/out", size: 0 } as FileInfo;

/** A tree with one output of 7 bytes, on a node with that setting of `computed.stat`. */
function filesWith(mode: string): Files {
  const file = {
    getxattr: () => Promise.resolve(new TextEncoder().encode(mode)),
    readBytes: () => new Uint8Array(),
    getattr: () => ({ size: 7 }),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
  return { tree: { walk: () => file, open: () => file }, stat: () => OUTPUT } as unknown as Files;
}

Deno.test("withLength computes an output, except for a listing on a node with quick answers", async () => {
  const deadline = performance.now() + 600_000;
  assert.equal((await withLength(filesWith("wait"), OUTPUT, deadline, "listing")).size, 7);
  assert.equal((await withLength(filesWith("quick"), OUTPUT, deadline, "download")).size, 7);
  assert.ok((await withLength(filesWith("quick"), OUTPUT, deadline, "listing")).isLengthUnknown);
});

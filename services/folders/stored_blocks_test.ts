import assert from "node:assert/strict";
import { encodeDescriptor } from "../../state/chunks/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { awaitedContents } from "./stored_blocks.ts";

const MIB = 2 ** 20;

Deno.test("a large file is not copied ahead of others because one request fetched its beginning", () => {
  let arrivedBytes = 10 * MIB;
  const store = {
    isArriving: true,
    lacks: (_content: unknown, _start: number, end: number) => end > arrivedBytes,
  };
  const content = encodeDescriptor({ id: new Uint8Array(32).fill(1), depth: 1, size: 256 * MIB });
  const awaited = awaitedContents(store as unknown as VolumeStore, 2, content, () => false);
  assert.equal(awaited?.hasArrived(), false);
  arrivedBytes = 20 * MIB;
  assert.equal(awaited.hasArrived(), true);
});

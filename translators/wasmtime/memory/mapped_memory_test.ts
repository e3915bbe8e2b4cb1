import assert from "node:assert/strict";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { MappedMemory } from "./mapped_memory.ts";
import { MemoryImage } from "./memory_image.ts";

const PAGE = 64 * 1024;

function bytesOf({ base, size }: MappedMemory): Uint8Array {
  return new Uint8Array(Deno.UnsafePointerView.getArrayBuffer(Deno.UnsafePointer.create(base)!, size));
}

Deno.test("each memory begins as its image and grows by zeros, whatever the one before has written", () => {
  const expected = new Uint8Array(3 * PAGE).fill(7, 0, PAGE);
  const image = new MemoryImage(expected.subarray(0, PAGE));
  for (let run = 0; run < 3; run++) {
    using memory = new MappedMemory(image);
    memory.open(4 * PAGE, PAGE);
    memory.growTo(3 * PAGE);
    assertBytes(bytesOf(memory), expected, `The bytes of memory ${run}`);
    bytesOf(memory).fill(9);
  }
  image.close();
});

Deno.test("a memory never exceeds its reservation", () => {
  const image = new MemoryImage(new Uint8Array(2 * PAGE));
  using memory = new MappedMemory(image);
  assert.throws(() => memory.open(PAGE, PAGE), /does not fit/);
  memory.open(2 * PAGE, PAGE);
  assert.throws(() => memory.growTo(3 * PAGE), /is larger than/);
  image.close();
});

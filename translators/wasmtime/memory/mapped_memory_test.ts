import assert from "node:assert/strict";
import { assertBytes } from "../../../tests/support/assert_bytes.ts";
import { bytesAt } from "./map.ts";
import { MappedMemory } from "./mapped_memory.ts";
import { MemoryImage } from "./memory_image.ts";

const PAGE = 64 * 1024;

function bytesOf({ base, size }: MappedMemory): Uint8Array {
  return bytesAt(base, size);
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

Deno.test("images of other sizes take turns, and nothing beyond a memory's size is accessible", () => {
  const all = [
    new Uint8Array(6 * PAGE).fill(1, 0, 9).fill(2, 4 * PAGE + 1),
    new Uint8Array(2 * PAGE),
    new Uint8Array(3 * PAGE).fill(4),
    new Uint8Array(0),
    // This one is mapped, and not copied.
    new Uint8Array(65 * PAGE).fill(5, 0, 9),
    new Uint8Array(7 * PAGE).fill(3, 5 * PAGE, 6 * PAGE),
  ];
  for (const expected of [...all, ...all.toReversed()]) {
    const image = new MemoryImage(expected);
    using memory = new MappedMemory(image);
    memory.open(66 * PAGE, PAGE);
    assertBytes(bytesOf(memory), expected, `A memory of ${expected.length} bytes`);
    const end = (memory.base + BigInt(memory.size)).toString(16);
    if (memory.size > 0) {
      assert.match(Deno.readTextFileSync("/proc/self/maps"), new RegExp(`^${end}-\\w+ ---p`, "m"));
    }
    memory.growTo(66 * PAGE);
    assert.ok(bytesOf(memory).subarray(expected.length).every((byte) => byte === 0));
    bytesOf(memory).fill(9);
    image.close();
  }
});

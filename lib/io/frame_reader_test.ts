import assert from "node:assert/strict";
import { FrameReader } from "./frame_reader.ts";

/** `length[1] kind[1]`, and at most 3 bytes. */
function newReader(): FrameReader<number[]> {
  return new FrameReader({
    headBytes: 2,
    payloadBytes(head) {
      if (head.getUint8(0) > 3) throw new RangeError("Too long");
      return head.getUint8(0);
    },
    frame: (head, payload) => [head.getUint8(1), ...payload],
  });
}

Deno.test("FrameReader gives the same frames wherever the stream is cut, also empty ones", () => {
  const stream = Uint8Array.of(0, 7, 3, 8, 1, 2, 3, 1, 9, 4, 0, 5);
  for (let a = 0; a <= stream.length; a++) {
    for (let b = a; b <= stream.length; b++) {
      const reader = newReader();
      const frames = [stream.slice(0, a), stream.slice(a, b), stream.slice(b)].flatMap((piece) => {
        const complete = [...reader.add(piece)];
        piece.fill(0xff);
        return complete;
      });
      assert.deepEqual(frames, [[7], [8, 1, 2, 3], [9, 4], [5]]);
    }
  }
});

Deno.test("FrameReader takes a payload in place", () => {
  const reader = newReader();
  assert.deepEqual([reader.room, ...reader.add(Uint8Array.of(3, 8, 1))], [undefined]);
  reader.room!.set([2, 3]);
  assert.deepEqual([reader.filled(1), reader.filled(1), reader.room], [undefined, [8, 1, 2, 3], undefined]);
});

Deno.test("FrameReader gives the frames before a bad head, and none after it", () => {
  const reader = newReader();
  const frames = reader.add(Uint8Array.of(0, 7, 4, 7));
  assert.deepEqual(frames.next().value, [7]);
  assert.throws(() => frames.next(), RangeError);
  assert.throws(() => [...reader.add(Uint8Array.of(0, 7))], RangeError);
});

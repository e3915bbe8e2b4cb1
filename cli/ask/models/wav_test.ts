import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { speechIn } from "./wav.ts";

function wav(rate: number, channels: number, samples: readonly number[], tag = 1): Uint8Array {
  const head = Buffer.from(
    `RIFF\0\0\0\0WAVELIST\x01\0\0\0x\0fmt \x10\0\0\0${"\0".repeat(16)}data\xff\xff\xff\xff`,
    "latin1",
  );
  head.writeUInt16LE(tag, 30);
  head.writeUInt16LE(channels, 32);
  head.writeUInt32LE(rate, 34);
  head.writeUInt16LE(16, 44);
  return Buffer.concat([head, new Uint8Array(Int16Array.from(samples).buffer)]);
}

Deno.test("speechIn mixes the channels, and converts the rate both ways", () => {
  assert.deepEqual([...speechIn(wav(32_000, 2, [16384, 0, 16384, 0, -32768, -32768, 0, 0]))!], [0.25, -0.5]);
  assert.deepEqual([...speechIn(wav(8000, 1, [16384, -16384]))!], [0.5, 0.5, -0.5, -0.5]);
});

Deno.test("speechIn bounds its result, and refuses other files", () => {
  assert.equal(speechIn(wav(1, 1, Array(1000).fill(1)))!.length, 31 * 16_000);
  const others = [
    new Uint8Array(),
    wav(0, 1, [1]),
    wav(8000, 0, [1]),
    wav(8000, 1, [1], 85),
    wav(8000, 1, []).slice(0, 36),
  ];
  for (const bytes of others) assert.equal(speechIn(bytes), undefined);
});

import assert from "node:assert/strict";
import { type Duplex, Errno, errnoOf } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { FrameStream } from "./frame_stream.ts";

/** A stream that returns its bytes in pieces of that length. */
function inPieces(bytes: Uint8Array, length: number): Duplex {
  let at = 0;
  return {
    read(into) {
      const piece = bytes.subarray(at, at + Math.min(length, into.byteLength));
      into.set(piece);
      at += piece.byteLength;
      return Promise.resolve(piece.byteLength === 0 ? null : piece.byteLength);
    },
    write: (bytes) => Promise.resolve(bytes.byteLength),
    close() {},
  };
}

Deno.test("FrameStream: assembles frames from pieces of any length", async () => {
  const bytes = Uint8Array.of(2, 0, 0, 0, 7, 1, 2, 0, 0, 0, 0, 8, 1, 0, 0, 0, 9, 3);
  for (let length = 1; length <= bytes.byteLength; length++) {
    const frames = await Array.fromAsync(new FrameStream(inPieces(bytes, length), 100));
    assert.deepEqual(frames.map(({ kind, payload }) => [kind, ...payload]), [[7, 1, 2], [8], [9, 3]]);
  }
});

Deno.test("FrameStream: refuses a frame that is too long by its header", async () => {
  const stream = new FrameStream(inPieces(Uint8Array.of(101, 0, 0, 0, 1), 5), 100);
  await assert.rejects(Array.fromAsync(stream), (thrown) => errnoOf(thrown) === Errno.EPROTO);
});

Deno.test("FrameStream: returns consecutive frames one by one, and a signal aborts the wait", async () => {
  const [here, there] = duplexPair();
  const one = new FrameStream(here, 100);
  const other = new FrameStream(there, 100);
  const signal = AbortSignal.timeout(10_000);
  await Promise.all([one.send(1, Uint8Array.of(1)), one.send(2, Uint8Array.of(2))]);
  assert.equal((await other.next(signal)).kind, 1);
  assert.equal((await other.next(signal)).kind, 2);
  await assert.rejects(other.next(AbortSignal.timeout(1)), { name: "TimeoutError" });
  await assert.rejects(other.send(3, new Uint8Array()));
});

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { setImmediate as turn } from "node:timers/promises";
import { writeAll } from "../../../lib/io/write_all.ts";
import type { Duplex } from "../../../9p/mod.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { Random } from "../../../tests/fuzz/random.ts";
import { FRAME_HEAD_BYTES, frameHead } from "./frames.ts";
import { FRAME, ResumableStream, UNREAD_BYTES_MAX } from "./resumable_stream.ts";

const DATA = createHash("shake128", { outputLength: 3 * UNREAD_BYTES_MAX }).digest();
const anySize = (random: Random) => 1 + random.below(2 ** random.below(21));

/** It splits and delays bytes, and after any of them it ends or falls silent. Its close may not arrive. */
function faulty(end: Duplex, random: Random): Duplex {
  let left = anySize(random) * 8;
  return {
    async read(into) {
      if (random.once(8)) await turn();
      return await end.read(into.subarray(0, anySize(random)));
    },
    async write(bytes) {
      if (left === 0 && random.once(3)) end.close();
      if (left === 0) return bytes.length;
      const count = Math.min(bytes.length, left, anySize(random));
      left -= count;
      return await end.write(new Uint8Array(bytes.subarray(0, count)));
    },
    close: () => random.once(2) ? end.close() : undefined,
  };
}

Deno.test("each byte arrives once, with bounded buffers, however the carriers break", async () => {
  const first = Number(Deno.env.get("LUX9_SEED") || 1);
  for (let seed = first; seed < first + 60; seed++) {
    const random = new Random(seed);
    let step = 0;
    const [dialler, acceptor] = [true, false].map((isDialler) =>
      new ResumableStream(isDialler, () => step * 20)
    );
    const data = DATA.subarray(0, seed % 10 === 0 ? DATA.length : anySize(random));
    const readsFrom = seed % 20 === 0 ? 3000 : 0;
    const receive = async (from: ResumableStream, length: number) => {
      while (step < readsFrom) await turn();
      const bytes = Buffer.alloc(data.length + 1);
      let at = 0;
      for (let count; at < length && (count = await from.read(bytes.subarray(at, at + anySize(random))));) {
        at += count;
      }
      return bytes.subarray(0, at).equals(data);
    };
    const [closer, other] = random.once(2) ? [dialler, acceptor] : [acceptor, dialler];
    let results: unknown[] | undefined;
    void Promise.all([
      Promise.all([receive(closer, data.length), writeAll(closer, data)]).then((
        [isWhole],
      ) => (closer.close(), isWhole)),
      receive(other, Infinity),
      writeAll(other, data).then(() => true, () => false),
    ]).then((all) => results = all, (thrown) => results = [thrown]);
    for (; !results; step++) {
      assert.ok(step < 100_000, `seed ${seed} hangs`);
      if (step === 0 || random.once(10)) {
        const [near, far] = duplexPair().map((end) => faulty(end, random));
        // A dial may lose its race, and a carrier may arrive after its successor.
        if (!random.once(5)) dialler.attach(near);
        if (random.once(5)) void turn().then(() => turn()).then(() => acceptor.attach(far));
        else acceptor.attach(far);
      }
      for (const stream of [dialler, acceptor]) {
        if (random.once(10)) stream.beat();
        assert.ok(stream.bufferedBytes <= 2 * UNREAD_BYTES_MAX, `seed ${seed} buffers too much`);
      }
      await turn();
    }
    assert.deepEqual(results, [true, true, true], `seed ${seed}`);
  }
});

Deno.test("a frame that breaks the protocol ends the stream", async () => {
  for (
    const [type, number, count] of [
      [FRAME.hello, 1, 0],
      [FRAME.read, 1, 0],
      [FRAME.pong, 9, 0],
      [99, 0, 0],
      [FRAME.data, 0, UNREAD_BYTES_MAX + 1],
    ]
  ) {
    const [near, far] = duplexPair();
    const stream = new ResumableStream(true);
    stream.attach(near);
    const bytes = new Uint8Array(FRAME_HEAD_BYTES + count);
    frameHead(bytes, 0, type, number, count);
    await far.write(bytes);
    await turn();
    assert.ok(stream.hasEnded, `type ${type}`);
  }
});

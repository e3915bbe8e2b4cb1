import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { BulkPacer, PIECE_BYTES } from "./bulk_pacer.ts";

Deno.test("on a slow link few pieces are under way, until it is fast again", async () => {
  const SIZE = 500_000;
  let nowMs = 0;
  let sent = 0;
  const pacer = new BulkPacer(() => nowMs);
  const first = pacer.run(SIZE, SIZE, (_at, count) => turn().then(() => (nowMs += 2000, count)));
  const link = Promise.withResolvers<void>();
  const reads = Array.from(
    { length: 16 },
    () => pacer.run(SIZE, SIZE, (_at, count) => (sent += count, link.promise.then(() => count))),
  );
  const short = pacer.run(SIZE, SIZE, (at, count) => Promise.resolve(at === PIECE_BYTES ? 7 : count));
  await first;
  await turn();
  assert.equal(sent, 4 * PIECE_BYTES);
  assert.equal(await pacer.run(0, SIZE, () => Promise.resolve(7)), 7, "a small file passes");
  link.resolve();
  assert.deepEqual(await Promise.all([short, ...reads]), [PIECE_BYTES + 7, ...Array(16).fill(SIZE)]);
  await pacer.run(SIZE, SIZE, (_at, count) => Promise.resolve(sent = count));
  assert.equal(sent, SIZE);
});

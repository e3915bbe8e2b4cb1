import assert from "node:assert/strict";
import { Transfers } from "./transfers.ts";

Deno.test("Transfers: a rate while bytes flow, none for hints, and a total that outlives the stream", async () => {
  let nowMs = 0;
  const transfers = new Transfers(() => nowMs);
  const open = () =>
    transfers.counted("beta", {
      read: (into) => Promise.resolve(into.byteLength),
      write: (bytes) => Promise.resolve(Math.min(bytes.byteLength, 100)),
      close() {},
    });
  const received = () => transfers.list()[0].received;
  const receive = async (seconds: number, bytesPerSecond: number) => {
    for (let i = 0; i < seconds * 10; i++, nowMs += 100) {
      await open().read(new Uint8Array(bytesPerSecond / 10));
    }
  };

  await open().write(new Uint8Array(500));
  assert.deepEqual(transfers.list()[0].sent, { bytes: 100, bytesPerSecond: 0 });
  await receive(10, 1000);
  assert.deepEqual(received(), { bytes: 10_000, bytesPerSecond: 0 });

  nowMs += 60_000;
  await receive(2, 1_000_000);
  assert.deepEqual(received(), { bytes: 2_010_000, bytesPerSecond: 1_000_000, bytesSoFar: 2_000_000 });
  for (let i = 0; i < 20; i++) {
    await receive(0.3, 1_000_000);
    assert.equal(received().bytesPerSecond, 1_000_000);
  }
  await receive(5, 200_000);
  assert.deepEqual(received(), { bytes: 9_010_000, bytesPerSecond: 200_000, bytesSoFar: 9_000_000 });

  nowMs += 4000;
  assert.deepEqual(received(), { bytes: 9_010_000, bytesPerSecond: 0 });
  await receive(1, 50_000);
  assert.equal(received().bytesSoFar, 50_000);
});

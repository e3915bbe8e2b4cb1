import assert from "node:assert/strict";
import { mock } from "node:test";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { passFrom } from "./absent_contents.ts";

const BYTES = Uint8Array.of(1);

Deno.test("after a slow failure an update still gets the contents that come at once, but not after two", async () => {
  let nowMs = 0;
  const clock = mock.method(performance, "now", () => nowMs);
  let isAway = false;
  const store = {
    thin: { awaitFetched: () => Promise.resolve() },
    pass() {
      if (!isAway) return Promise.resolve({ chunks: [BYTES] });
      nowMs += 45_000;
      return Promise.resolve({ chunks: [undefined], failure: "No answer" });
    },
  };
  const pass = passFrom(store as unknown as VolumeStore, new AbortController().signal)!;
  try {
    const found = [];
    for (isAway of [true, false, true, false]) found.push((await pass([BYTES]))[0]);
    assert.deepEqual(found, [undefined, BYTES, undefined, undefined]);
  } finally {
    clock.mock.restore();
  }
});

import assert from "node:assert/strict";
import { LastSeen, type Sighting } from "./last_seen.ts";

const START_MS = Date.UTC(2026, 0);
const DAY_MS = 86_400_000;

Deno.test("LastSeen keeps the last contact across restarts, sleep and wrong clocks", async () => {
  const file = await Deno.makeTempFile();
  /** One run of a node, which sees the member in these ways at these times. */
  async function run(...looks: [number, "direct" | "away"][]): Promise<Sighting | undefined> {
    let [nowMs, way] = looks[0];
    const seen = new LastSeen({
      file,
      peers: () => [{ key: "nas", way }],
      nowMs: () => nowMs,
      onError: assert.ifError,
    });
    await seen.start();
    for ([nowMs, way] of looks) seen.changed();
    await seen.close();
    return seen.of("nas");
  }
  try {
    assert.deepEqual(await run([START_MS, "away"]), { timeMs: START_MS, wasMet: false });
    const met = { timeMs: START_MS + 5, wasMet: true };
    assert.deepEqual(await run([START_MS, "direct"], [met.timeMs, "away"], [START_MS + 9, "away"]), met);
    assert.deepEqual(await run([START_MS + 100 * DAY_MS, "away"]), met);
    assert.deepEqual(await run([1000, "away"]), met);
    const wokenMs = START_MS + 9 * DAY_MS;
    assert.deepEqual(await run([met.timeMs, "direct"], [wokenMs, "direct"], [wokenMs + 5, "away"]), met);
    await run([START_MS + 5000 * DAY_MS, "direct"]);
    assert.deepEqual(await run([wokenMs, "away"]), { timeMs: wokenMs, wasMet: false });
  } finally {
    await Deno.remove(file);
  }
});

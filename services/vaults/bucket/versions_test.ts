import assert from "node:assert/strict";
import { surplusStates } from "./versions.ts";

const HOUR_MS = 3_600_000;

Deno.test("surplusStates leaves the newest versions, and one for each day of a week", () => {
  const nowMs = 1000 * 24 * HOUR_MS + 12 * HOUR_MS;
  const all = Array.from({ length: 500 }, (_, age) => (
    { key: "state", id: String(age), isMarker: false, isLatest: age === 0, timeMs: nowMs - age * HOUR_MS }
  ));
  const surplus = new Set(surplusStates(all.toReversed(), nowMs));
  assert.equal(
    all.filter((one) => !surplus.has(one)).map(({ id }) => id).join(" "),
    "0 1 2 3 13 37 61 85 109 133 157 169",
  );
});

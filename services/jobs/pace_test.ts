import assert from "node:assert/strict";
import { Pace } from "./pace.ts";

Deno.test("Pace gives the recent rate, and the time left where the total is known", () => {
  let ms = 0;
  const pace = new Pace(() => ms);
  const after = (seconds: number, megabytes: number, all = 0) => {
    ms += seconds * 1000;
    return pace.text(megabytes * 1e6, all * 1e6);
  };
  assert.equal(after(0, 100, 300), "100.0 MB of 300.0 MB", "a resumed copy has no rate yet");
  assert.equal(after(2, 104, 300), "104.0 MB of 300.0 MB, 2.0 MB/s, 1 min 38 s left");
  assert.equal(after(1, 106), "106.0 MB, 2.0 MB/s");
  assert.equal(after(0, 106, 50), "106.0 MB, 2.0 MB/s", "the file has grown");
  assert.match(after(0, 106, 20_000), /, 2 h 45 min left$/);
  for (let i = 0; i < 20; i++) after(1, 106, 300);
  assert.equal(after(1, 106, 300), "106.0 MB of 300.0 MB", "a stalled copy promises nothing");
  after(1, 0, 300);
  assert.equal(after(1, 10, 300), "10.0 MB of 300.0 MB, 10.0 MB/s, 29 s left");
});

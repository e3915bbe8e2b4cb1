import assert from "node:assert/strict";
import { seeded } from "../disk/mod.ts";
import { gearTable } from "./cut.ts";
import { findCut } from "./rolling_hash.ts";

Deno.test("the assembled loop cuts where the plain one does", () => {
  const random = seeded(8);
  const bytes = Uint8Array.from({ length: 100_000 }, () => random.below(256));
  const gears = [1, 2].map((byte) => gearTable(new Uint8Array(32).fill(byte)));
  for (let i = 0; i < 2000; i++) {
    const gear = gears[i % 2];
    const from = 32 + random.below(50_000);
    const shift = 14 + random.below(15);
    const end = from + random.below(i % 3 ? 40 : 40_000);
    let hash = 0;
    let cut = 0;
    for (let at = from - 32; at < end && cut === 0; at++) {
      hash = (hash << 1) + gear[bytes[at]] | 0;
      if (at >= from && hash >>> shift === 0) cut = at + 1;
    }
    assert.equal(findCut(gear, bytes, from, end, 1 << shift), cut);
  }
});

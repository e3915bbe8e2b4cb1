import assert from "node:assert/strict";
import { isForeignClient } from "./foreign_client.ts";

// From Linux's include/net/9p/9p.h.
const P9_STATS_BASIC = 0x7ff;
const P9_STATS_GEN = 0x1000;
const P9_STATS_ALL = 0x3fff;

Deno.test("isForeignClient knows v9fs from its mount on, also when it later asks for all fields", () => {
  for (const maskAtMount of [P9_STATS_BASIC, P9_STATS_BASIC | P9_STATS_GEN]) {
    const session = {};
    assert.ok(isForeignClient(session, maskAtMount));
    assert.ok(isForeignClient(session, P9_STATS_ALL));
  }
  assert.ok(!isForeignClient({}, P9_STATS_ALL));
});

import assert from "node:assert/strict";
import { fieldText } from "./field_text.ts";

Deno.test("fieldText: sizes and times for people on a terminal, and whole in a pipe", () => {
  const time = "2026-12-18T18:29:37.000Z";
  assert.equal(fieldText("rssBytes", 156_565_504, true), "156.6 MB");
  assert.equal(fieldText("rssBytes", 156_565_504, false), "156565504");
  assert.match(fieldText("startedAt", time, true), /^2026-12-1\d \d\d:\d\d:37$/);
  assert.equal(fieldText("startedAt", time, false), time);
  assert.equal(fieldText("at", ["/data", "/a\x1b"], true), "/data, /a\\u001b");
});

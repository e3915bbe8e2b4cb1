import assert from "node:assert/strict";
import { verdictRow } from "./verdict_rows.ts";

Deno.test("verdictRow shows another node's texts as text, on one line", () => {
  const text = "a\x1b[2J\n  nas  ok";
  const problems = [{ id: "a", text, isWarning: false }];
  const row = verdictRow({ name: "pi", level: "attention", version: text, ageMs: 1900, problems, leftOut: 2 })
    .join("|");
  assert.doesNotMatch(row, /\p{Cc}/u);
  assert.match(row, /^! pi\|needs attention\|.*\|2 s ago\|a.*nas {2}ok \(and 2 more\)$/);
});

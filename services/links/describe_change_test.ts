import assert from "node:assert/strict";
import { unifiedDiff } from "./describe_change.ts";

Deno.test("unifiedDiff joins near changes, parts far ones, and marks a missing newline", () => {
  const before = Array.from({ length: 16 }, (_, i) => `${i + 1}\n`).join("");
  const after = before.replace("1\n", "0\n1\n").replace("4\n", "four\n").replace("16\n", "16");
  assert.deepEqual(unifiedDiff(before, after), [
    "@@ -1,7 +1,8 @@",
    "+0",
    " 1",
    " 2",
    " 3",
    "-4",
    "+four",
    " 5",
    " 6",
    " 7",
    "@@ -13,4 +14,4 @@",
    " 13",
    " 14",
    " 15",
    "-16",
    "+16",
    "\\ No newline at end of file",
  ]);
  assert.deepEqual(unifiedDiff("", "a\n"), ["@@ -0,0 +1,1 @@", "+a"]);
  assert.deepEqual(unifiedDiff("a\n", "a\n"), []);
});

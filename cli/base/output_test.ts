import assert from "node:assert/strict";
import { table } from "./output.ts";

Deno.test("table aligns by the width on a terminal", () => {
  const names = ["abcde", "日本", "e\u0301", "👩‍💻", "\x1b[1mb\x1b[0m"];
  const blanks = [2, 3, 6, 5, 6];
  assert.deepEqual(
    table(names.map((name) => [name, "|"])),
    names.map((name, i) => `${name}${" ".repeat(blanks[i])}|`),
  );
  assert.deepEqual(table([["日"], ["abc"]], [0]), [" 日", "abc"]);
});

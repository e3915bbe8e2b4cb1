import { deepStrictEqual as assertEquals } from "node:assert/strict";
import * as fc from "fast-check";
import { changesOf, linesOf } from "./line_changes.ts";

const changes = (before: string, after: string) => changesOf(linesOf(before), linesOf(after));

function apply(before: string, after: string): string {
  const lines = linesOf(before);
  for (const { start, end, lines: inserted } of changes(before, after).reverse()) {
    lines.splice(start, end - start, ...inserted);
  }
  return lines.join("");
}

Deno.test("changesOf works on whole lines, and a missing final newline is a difference", () => {
  assertEquals(changes("a\nthe quick fox\nb\n", "a\nthe slow fox\nb\n"), [
    { start: 1, end: 2, lines: ["the slow fox\n"] },
  ]);
  assertEquals(changes("a\nb\nc\n", "a\nc\nd\n"), [
    { start: 1, end: 2, lines: [] },
    { start: 3, end: 3, lines: ["d\n"] },
  ]);
  assertEquals(changes("a", "a\n"), [{ start: 0, end: 1, lines: ["a\n"] }]);
  assertEquals(changes("a\n", "a\r\n"), [{ start: 0, end: 1, lines: ["a\r\n"] }]);
});

Deno.test("changesOf places an insertion among repeated lines at one position, whatever else changed", () => {
  const one = "f() {\n}\n\n";
  const two = "g() {\n}\n\n";
  const added = { start: 4, end: 4, lines: ["g() {\n", "}\n", "\n"] };
  assertEquals(changes("x\n" + one, "x\n" + one + two), [added]);
  assertEquals(changes("x\n" + one, "y\n" + one + two), [{ start: 0, end: 1, lines: ["y\n"] }, added]);
});

Deno.test("changesOf turns any text into any other, with an unchanged line between two changes", () => {
  const text = fc.array(fc.constantFrom("a\n", "b\n", "c\n", "\n", "d\r\n", "e"), { maxLength: 14 })
    .map((parts) => parts.join(""));
  fc.assert(
    fc.property(text, text, (before, after) => {
      assertEquals(apply(before, after), after);
      const found = changes(before, after);
      for (const [i, { start }] of found.slice(1).entries()) assertEquals(start > found[i].end, true);
    }),
    { numRuns: 3000, seed: 9 },
  );
});

Deno.test("changesOf finishes quickly on long texts with nothing in common", () => {
  const before = Array.from({ length: 8000 }, (_, i) => `l${i}`).join("\n");
  const after = Array.from({ length: 8000 }, (_, i) => `m${i}`).join("\n");
  assertEquals(apply(before, after), after);
});

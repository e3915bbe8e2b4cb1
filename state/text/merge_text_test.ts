import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { randomFrom } from "../tree/testing/simulation.ts";
import { linesOf } from "../../lib/text/line_changes.ts";
import { mergeText } from "./merge_text.ts";

const bytes = (text: string) => new TextEncoder().encode(text);
const merged = (base: string, ...sides: string[]) => {
  const result = mergeText(bytes(base), sides.map(bytes));
  return result && new TextDecoder().decode(result);
};
const CONFLICT = undefined;

Deno.test("mergeText keeps all sides' changes if unchanged lines separate them", () => {
  assertEquals(merged("a\nb\nc\n", "A\nb\nc\n", "a\nb\nC\n"), "A\nb\nC\n");
  assertEquals(
    merged("a\nb\nc\nd\ne\n", "A\nb\nc\nd\ne\n", "a\nb\nC\nd\ne\n", "a\nb\nc\nd\nE\n"),
    "A\nb\nC\nd\nE\n",
  );
  assertEquals(merged("a\nb\nc\n", "b\nc\n", "a\nb\nc\nd\n"), "b\nc\nd\n");
});

Deno.test("mergeText blends no line: what overlaps or adjoins is a conflict", () => {
  const port = (number: number) => `const port = ${number};\n`;
  assertEquals(merged(port(80), port(8080), port(443)), CONFLICT);
  assertEquals(merged("the quick fox", "the slow fox", "the quick dog"), CONFLICT);
  assertEquals(merged("a\nb\n", "A\nb\n", "a\nB\n"), CONFLICT, "neighbours");
  assertEquals(merged("a\nb\nc\n", "A\nB\nc\n", "a\nB\nC\n"), CONFLICT, "in part alike");
  assertEquals(merged("one\ntwo\n", "", "one\ntwo\nthree\n"), CONFLICT, "all is gone, and one more");
  assertEquals(merged("a\nb\nc\n", "a\nc\n", "a\nB\nc\n"), CONFLICT, "gone, and changed");
});

Deno.test("mergeText does not guess the order of two insertions at one place", () => {
  assertEquals(merged("a\n", "a\nmine\n", "a\nyours\n"), CONFLICT);
  assertEquals(merged("", "x\n", "y\n"), CONFLICT);
  assertEquals(merged("a\nb\n", "a\nmine\nb\n", "a\nB\n"), CONFLICT);
});

Deno.test("mergeText applies identical changes once", () => {
  assertEquals(merged("a\nb\nc\n", "A\nb\nc\n", "A\nb\nC\n"), "A\nb\nC\n");
  assertEquals(merged("a\n", "a\nnew\n", "a\nnew\n"), "a\nnew\n");
  assertEquals(merged("", "x\n", "x\n", "x\n"), "x\n");
  const one = "f() {\n}\n\n";
  assertEquals(merged("x\n" + one, "x\n" + one + one, "y\n" + one + one), "y\n" + one + one);
});

Deno.test("mergeText of three or more sides merges all, or none", () => {
  assertEquals(merged("a\nb\nc\nd\ne\n", "A\nb\nc\nd\ne\n", "a\nb\nc\nd\nE\n", "a\nb\nc\nd\nF\n"), CONFLICT);
});

Deno.test("mergeText keeps ends of lines as they are", () => {
  assertEquals(merged("a\nb\nc", "A\nb\nc", "a\nb\nC"), "A\nb\nC");
  assertEquals(merged("a\nb\nc", "A\nb\nc", "a\nb\nc\nd"), "A\nb\nc\nd");
  assertEquals(merged("a\r\nb\r\nc\r\n", "A\r\nb\r\nc\r\n", "a\r\nb\r\nC\r\n"), "A\r\nb\r\nC\r\n");
  // One side changed the ends of all lines.
  assertEquals(merged("a\r\nb\r\nc\r\n", "a\nb\nc\n", "A\r\nb\r\nc\r\n"), CONFLICT);
});

Deno.test("mergeText refuses binary and overlong contents", () => {
  assertEquals(mergeText(bytes("a"), [bytes("b"), new Uint8Array([0xff])]), undefined);
  assertEquals(mergeText(bytes("a"), [bytes("b"), new Uint8Array(65537).fill(0x61)]), undefined);
  const half = "0123456\n".repeat(5000);
  assertEquals(merged("a\nb\nc\n", half + "b\nc\n", "a\nb\n" + half), undefined, "together");
});

Deno.test("mergeText finishes quickly on two complete rewrites of 64 KiB", () => {
  const lines = (word: string) => Array.from({ length: 4000 }, (_, i) => `${word} ${i}`).join("\n");
  assertEquals(merged(lines("base"), lines("mine"), lines("yours")), CONFLICT);
});

const line = fc.constantFrom("a\n", "b\n", "\n", "}\n", "c\r\n", "d\n", "e\n", "f\n");
const ending = fc.constantFrom("", "end");
/** A base text, and sides that differ from it by a few edits. */
const made = fc.tuple(
  fc.array(line, { minLength: 4, maxLength: 16 }),
  ending,
  fc.array(
    fc.array(fc.tuple(fc.nat(15), fc.nat(2), fc.array(line, { maxLength: 2 })), {
      minLength: 1,
      maxLength: 2,
    }),
    { minLength: 1, maxLength: 3 },
  ),
).map(([lines, end, sides]) => ({
  base: lines.join("") + end,
  sides: sides.map((edits) => {
    const side = [...lines];
    for (const [at, gone, come] of edits) side.splice(at, gone, ...come);
    return side.join("") + end;
  }),
}));

Deno.test("mergeText makes no line that nobody wrote, whatever the order of the sides", () => {
  let count = 0;
  fc.assert(
    fc.property(made, ({ base, sides }) => {
      const result = merged(base, ...sides);
      assertEquals(merged(base, ...sides.toReversed()), result);
      assertEquals(merged(base, ...sides, base, sides[0]), result);
      if (sides.length === 1) assertEquals(result, sides[0]);
      if (result === undefined) return;
      if (new Set(sides).size > 1) count++;
      const written = new Set([base, ...sides].flatMap(linesOf));
      for (const line of linesOf(result)) assertEquals(written.has(line), true, JSON.stringify(line));
    }),
    { numRuns: 2000, seed: 3 },
  );
  assertEquals(count > 200, true);
});

Deno.test("mergeText gives the same results as in every release with format 6", () => {
  const random = randomFrom(6);
  const pick = () => ["a\n", "b\n", "\n", "}\n", "c\r\n", "d\n", "e"][random(7)];
  const hash = createHash("sha256");
  for (let i = 0; i < 3000; i++) {
    const base = Array.from({ length: 4 + random(12) }, pick);
    const sides = Array.from({ length: 1 + random(3) }, () => {
      const side = [...base];
      for (let edits = 1 + random(2); edits > 0; edits--) {
        side.splice(random(base.length), random(3), ...Array.from({ length: random(3) }, pick));
      }
      return side.join("");
    });
    hash.update(merged(base.join(""), ...sides) ?? "conflict").update("\0");
  }
  assertEquals(hash.digest("hex").slice(0, 16), "946048644d72872b");
});

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { align, parseDocument } from "./mod.ts";

const parse = (text: string) => parseDocument(new TextEncoder().encode(text));

Deno.test("a refusal names the place and the reason", () => {
  const cases: [string, RegExp][] = [
    ['{\n  "a": 1,\n}', /Line 3, column 1: expected a key/],
    ['{"a": [1 2]}', /column 10: expected a comma or \]/],
    ['{"a": 1} x', /column 10: expected the end/],
    ["", /expected a value, but found the end/],
    ["[1]", /wrap this list in one, as jq '\{items: .\}' does/],
    ["1", /a document is a JSON object/],
    ['{"id": 9007199254740993.0}', /would become 9007199254740992/],
    ['{"id": 18446744073709551616}', /would become 18446744073709552000/],
    ['{"a": 9007199254740993e0}', /would become/],
    ['{"a": 3.14159265358979323846}', /would become/],
    ['{"id": 9007199254740993}', /column 8: .* would become 9007199254740992/],
    ['{"a": 1e999}', /would become Infinity/],
    ['{"a": 1e-999}', /would become 0/],
    ['{"a": 0.12345678901234567890123}', /would become/],
    ['{"a": 1, "a": 2}', /column 10: this key appears twice/],
    ['{"a": "\\ud800"}', /surrogate/],
    ['{"__proto__": 1}', /__proto__/],
    [`{"a": ${"[".repeat(100_000)}`, /nested more than 64/],
  ];
  for (const [text, reason] of cases) assert.throws(() => parse(text), reason);
  assert.throws(() => parseDocument(Uint8Array.of(123, 10, 255)), /Line 2: the text is not UTF-8/);
  assert.deepEqual(parse('\ufeff{"a": [1.50, 1E3, 0.0]}\r\n'), { a: [1.5, 1000, 0] });
});

Deno.test("a double may be written with more digits than it needs", () => {
  assert.deepEqual(parse('{"a": [-50.639087807128263, 19.989999999999998436, 9.9999999999999992e+22]}'), {
    a: [-50.63908780712826, 19.99, 1e23],
  });
  const double = fc.double({ noNaN: true, noDefaultInfinity: true }).filter((x) => x !== 0);
  const property = fc.property(double, fc.integer({ min: 16, max: 60 }), (x, decimals) => {
    assert.deepEqual(parse(`{"a": ${x.toExponential(decimals)}}`), { a: x });
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

Deno.test("the parser agrees with JSON.parse, also on damaged texts", () => {
  const property = fc.property(
    fc.json({ maxDepth: 4 }),
    fc.nat(),
    fc.constantFrom("", ...'",:\\[}0e-. \t'),
    (json, n, put) => {
      fc.pre(!json.includes("__proto__"));
      const text = `{"a": ${json}}`;
      assert.deepEqual(parse(text), JSON.parse(text));
      const damaged = text.slice(0, n % text.length) + put + text.slice(n % text.length + 1);
      let parsed;
      try {
        parsed = parse(damaged);
      } catch (thrown) {
        return assert.match((thrown as Error).message, /^Line \d+, column \d+: /);
      }
      assert.deepEqual(parsed, JSON.parse(damaged));
    },
  );
  fc.assert(property, { seed: 1, numRuns: 300 });
});

Deno.test("list items are matched by id, by equality, or by their fields", () => {
  const milk = { title: "milk", done: false };
  assert.deepEqual(align([{ id: 1, a: 1 }, { id: 2, a: 1 }], [{ id: 2, b: 5 }]), [[1, 0]]);
  assert.deepEqual(align([milk], ["x", { ...milk, done: true }]), [[0, 1]]);
  assert.deepEqual(align([milk], [{ ...milk, title: "eggs" }]), []);
  assert.deepEqual(align(["a", "b", "c"], ["c", "a", "b"]), [[0, 1], [1, 2]]);
  assert.deepEqual(align([0, 0, 0], [0, 1, 0]), [[0, 0], [1, 1], [2, 2]]);
  const many = Array.from({ length: 5000 }, (_, i) => i);
  assert.equal(align(many, [-1, ...many, -2]).length, 5000);
});

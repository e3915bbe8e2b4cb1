import assert from "node:assert/strict";
import { parseExchangeRequest } from "./exchange_messages.ts";
import { type Head, packHead, parseHead } from "./state_messages.ts";

const wishOf = (value: unknown) => parseExchangeRequest(new TextEncoder().encode(JSON.stringify(value)));

Deno.test("a request gets its defaults, and a wrong field is refused by name", () => {
  const defaults = { all: false, name: "", isDry: false, settles: false, heals: false };
  assert.deepEqual(wishOf({ do: "sync", evictsUpTo: 0 }), { do: "sync", evictsUpTo: 0, ...defaults });
  const wrong = {
    do: [undefined, "other", ["sync"]],
    all: [null, 1],
    key: ["ab", ["a".repeat(64)], `${"a".repeat(64)}\n`],
    name: ["n".repeat(81), []],
    evictsUpTo: [-1, 0.5, 2 ** 53, "1"],
    constructor: [1],
  };
  for (const [key, values] of Object.entries(wrong)) {
    for (const value of values) {
      const message = new RegExp(`request\\.${key} must|not "${key}"`);
      assert.throws(() => wishOf({ do: "sync", [key]: value }), { code: "EINVAL", message });
    }
  }
  for (const value of [null, [], "sync"]) assert.throws(() => wishOf(value), /must be an object/);
});

Deno.test("the head of a state has bounded tables and columns", () => {
  const table = { name: "t", columns: ["c"] };
  const head = { format: 7, volume: "v", tables: [table], files: 0, bytes: 0 };
  assert.deepEqual(parseHead(packHead(head)), head);
  const lists = [{}, Array(65).fill(table), [{ ...table, columns: [1] }], [{ ...table, more: 1 }]];
  for (const change of [{ volume: "" }, ...lists.map((tables) => ({ tables }))]) {
    assert.throws(() => parseHead(packHead({ ...head, ...change } as Head)), { code: "EINVAL" });
  }
});

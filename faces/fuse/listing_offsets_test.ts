import assert from "node:assert/strict";
import { S } from "../../9p/mod.ts";
import { STORED_PATH_MIN } from "../../9p/client_only.ts";
import { indexAfter, listed, sortByOffset } from "./listing_offsets.ts";

const file = (name: string, path = STORED_PATH_MIN) =>
  listed({ name, qid: { type: 0, version: 1, path }, mode: S.IFREG });

Deno.test("a listing goes on after an entry of an older one, also if that entry is gone", () => {
  const older = sortByOffset(Array.from({ length: 50 }, (_, i) => file(`${i}`)));
  const rest = older.slice(20).map(({ name }) => name);
  const newer = sortByOffset([older[3].name, ...rest].reverse().map((name) => file(name)));
  assert.deepEqual(newer.slice(indexAfter(newer, older[19].offset)).map(({ name }) => name), rest);
});

Deno.test("outputs are listed first and recipes last, and equal hashes get offsets of their own", () => {
  const entries = sortByOffset([
    file("a.fn"),
    { ...file("b"), name: "c" },
    file("b"),
    file("a", 7),
    file(".."),
    file("."),
  ]);
  assert.deepEqual(entries.map(({ name }) => name), [".", "..", "a", "b", "c", "a.fn"]);
  assert.equal(new Set(entries.map(({ offset }) => offset)).size, entries.length);
});

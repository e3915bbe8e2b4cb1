import assert from "node:assert/strict";
import { KnownNames } from "./known_names.ts";

const entries = (...names) => names.map((name) => ({ name }));

Deno.test("KnownNames: a name is missing only after a whole listing, and not beside its recipe", () => {
  const names = new KnownNames();
  const dir = {};
  const record = names.listing(dir);
  names.add(dir, "arrived");
  assert.equal(names.lacks(dir, "other"), false);
  record(entries("a", "out.fn"));
  const lacked = () =>
    ["a", "arrived", "out", "other", "x".repeat(300)].filter((name) => names.lacks(dir, name));
  assert.deepEqual(lacked(), ["other"]);
  names.delete(dir, "a");
  assert.deepEqual(lacked(), ["a", "other"]);
  const overtaken = names.listing(dir);
  names.clear();
  overtaken(entries());
  assert.deepEqual(lacked(), []);
});

Deno.test("KnownNames: the directories that were listed first make room", () => {
  const names = new KnownNames();
  const many = Array.from({ length: 90_000 }, (_, i) => ({ name: `${i}` }));
  const dirs = [{}, {}, {}];
  for (const dir of dirs) names.listing(dir)(many);
  assert.deepEqual(dirs.map((dir) => names.lacks(dir, "other")), [false, true, true]);
  assert.ok(dirs.every((dir) => !names.lacks(dir, "89999")));
});

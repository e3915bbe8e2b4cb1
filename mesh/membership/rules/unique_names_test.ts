import assert from "node:assert/strict";
import { freeName, uniqueNames } from "./unique_names.ts";

const assigned = (wishes) => [...uniqueNames(wishes.entries()).values()];

Deno.test("no two nodes get one name, and the earlier one keeps its own", () => {
  assert.deepEqual(assigned(["pi", "pi-3", "pi", "pi", "pi-2", "nas"]), [
    "pi",
    "pi-3",
    "pi-2",
    "pi-4",
    "pi-2-2",
    "nas",
  ]);
  assert.equal(freeName("pi", ["nas", "nas"]), "pi");
  assert.equal(freeName("pi", ["pi", "pi", "pi-3"]), "pi-2");
});

Deno.test("numbered names stay within 64 characters, and differ also where the cut makes them alike", () => {
  const names = assigned(Array.from({ length: 24 }, (_, i) => "a".repeat(63) + i % 2));
  assert.equal(new Set(names).size, 24);
  assert.deepEqual(names.filter((name) => name.length !== 64), []);
});

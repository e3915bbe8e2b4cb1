import assert from "node:assert/strict";
import { bindNames, renamedTo, rightHolders } from "./name_bindings.ts";

const meshOf = (members, successors = {}) => ({
  members: new Map(Object.entries(members)),
  successors: new Map(Object.entries(successors)),
});
const BOUND = new Map([["pi", "first"]]);

Deno.test("a written name stays with the first key that had it, or that key's successor, until it is no longer written", () => {
  assert.deepEqual(bindNames(new Map(), ["pi", "later"], meshOf({ first: { name: "pi" } })), BOUND);
  const members = { second: { name: "pi" }, first: { name: "pi-2" } };
  assert.deepEqual(bindNames(BOUND, ["pi"], meshOf(members)), BOUND);
  assert.equal(
    bindNames(BOUND, ["pi"], meshOf(members, { first: "second", second: "third" })).get("pi"),
    "third",
  );
  assert.equal(bindNames(BOUND, [], meshOf(members)).size, 0);
});

Deno.test("a node that gets another's name does not get its rights, and a guest has none by its name", () => {
  const usurper = { second: { name: "pi" } };
  const rows = [
    [{ first: { name: "pi" } }, {}],
    [{ ...usurper, first: { name: "pi-2" } }, { pi: "pi-2" }],
    [{ ...usurper, first: { name: "pi-2", removed: {} } }, { pi: null }],
    [usurper, { pi: null }],
    [{ first: { name: "pi" }, guest: { name: "nas", only: {} } }, { nas: null }],
  ];
  for (const [members, expected] of rows) {
    assert.deepEqual(Object.fromEntries(rightHolders(BOUND, meshOf(members))), expected);
  }
});

Deno.test("a former name leads to its renamed node, also if another took it concurrently", () => {
  const members = {
    first: { name: "garage", formerNames: ["pi"] },
    second: { name: "pi" },
    third: { name: "shed" },
  };
  assert.deepEqual([...renamedTo(meshOf(members))], [["pi", "garage"]]);
  assert.deepEqual([...rightHolders(new Map(), meshOf(members))], [["pi", "garage"]]);
  assert.deepEqual([...renamedTo(meshOf(members, { first: "third" }))], [["pi", "shed"]]);
});
